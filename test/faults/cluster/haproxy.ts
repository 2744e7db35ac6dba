import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { stablePorts } from "../../support/stable-ports.ts";
import { waitUntil } from "../../support/wait-until.ts";
import type { Cluster } from "./cluster.ts";
import { haproxyConfig } from "./haproxy-config.ts";
import type { PublicService } from "./routes.ts";

/** Returns the command that runs haproxy, or undefined if haproxy is not installed. */
export function findHaproxy(): string | undefined {
  return ["haproxy", "/usr/sbin/haproxy"].find((command) => spawnSync(command, ["-v"]).status === 0);
}

/** Starts haproxy in front of the distributors and query frontends of a cluster. */
export async function startHaproxy(
  cluster: Cluster,
  { command, dir }: { readonly command: string; readonly dir: string },
): Promise<{ readonly url: string } & AsyncDisposable> {
  const bind = `127.0.0.1:${(await stablePorts(1))[0]}`;
  const hostsOf = (component: PublicService): string[] =>
    cluster.members(component).map(({ url }) => new URL(url).host);
  const servers = { distributor: hostsOf("distributor"), "query-frontend": hostsOf("query-frontend") };
  const file = join(dir, "haproxy.cfg");
  writeFileSync(file, haproxyConfig({ bind, servers, checksReadiness: true }));
  const child = spawn(command, ["-db", "-f", file], { stdio: ["ignore", "ignore", "pipe"] });
  let logs = "";
  child.stderr.on("data", (text) => (logs += String(text)));
  const closed = once(child, "close");
  const close = async (): Promise<void> => {
    child.kill("SIGKILL");
    await closed;
  };
  const url = `http://${bind}`;
  try {
    const responds = (): Promise<boolean> =>
      fetch(`${url}/grpc.health.v1.Health/Check`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: "{}",
      }).then(
        ({ ok }) => ok,
        () => false,
      );
    await waitUntil(responds, { timeoutMs: 20_000, what: () => `haproxy responds\n${logs}` });
  } catch (error) {
    await close();
    throw error;
  }
  return { url, [Symbol.asyncDispose]: close };
}
