/** Runs the server and the command with the platform `darwin`, and without `/proc` and cgroups. */
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Tenant } from "../deletion/deletion-client.ts";
import { runHearth } from "../../faults/rebuild/rebuild-command.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const TIMEOUT_MS = 120_000;
const PRELOAD = pathToFileURL(join(import.meta.dirname, "..", "..", "support", "pretend-macos.mjs")).href;
const env = { NODE_OPTIONS: `--import=${PRELOAD}` };

const folder = temporaryFolder("macos");
afterAll(() => folder.remove());

describe("a server without what only Linux has", () => {
  let server: ServerProcess;
  beforeAll(async () => {
    // Where case is ignored, the staging folder also exists under this name.
    mkdirSync(join(folder.path, "bucket", ".STAGING"), { recursive: true });
    const printFlags = "--import=data:text/javascript,console.error(process.execArgv.join())";
    server = await ServerProcess.start({
      dir: folder.path,
      env: { NODE_OPTIONS: `${env.NODE_OPTIONS} ${printFlags}` },
      flags: [...goldenFlags, ...longPushTimeouts],
    });
  }, TIMEOUT_MS);
  afterAll(() => server.kill("SIGTERM"), TIMEOUT_MS);

  it(
    "stores and queries profiles, exports metrics, and is found by maintenance commands",
    async () => {
      const tenant = new Tenant(server.url, "shop");
      await tenant.push("orders", "a", 1_000_000_000_000);
      const seen = await tenant.seen("orders", { start: 999_999_999_000, end: 1_000_000_001_000 });
      expect(seen.functions).toEqual(["work_a"]);
      expect(await (await fetch(`${server.url}/metrics`)).text()).toContain('goos="darwin"');
      const check = await runHearth(["storage", "check", `-server-pid=${server.pid}`], env);
      expect(check).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(folder.path) });
    },
    TIMEOUT_MS,
  );

  it("runs with the small young generation that its memory budget assumes", () => {
    expect(server.logs).toContain("--max-semi-space-size=4");
  });

  it("warns that its bucket cannot tell tenants apart by case", () => {
    expect(server.logs).toContain("the file system of the bucket ignores case");
  });
});

it(
  "exec profiles a program without /proc",
  async () => {
    const path = join(folder.path, "run.folded");
    const program =
      "(function spin(start) { while (process.cpuUsage(start).user < 200_000); })(process.cpuUsage())";
    const result = await runHearth(["exec", "-o", path, "--", process.execPath, "-e", program], env);
    expect(result).toMatchObject({ exitCode: 0 });
    expect(readFileSync(path, "utf8")).toContain("spin");
  },
  TIMEOUT_MS,
);

it.each(["darwin arm64", "darwin x64", "linux arm64", "linux x64"])(
  "npm installs Node 24 on %s",
  (platform) => {
    const { packages } = JSON.parse(
      readFileSync(join(import.meta.dirname, "..", "..", "..", "package-lock.json"), "utf8"),
    ) as {
      packages: Record<string, { version: string; os?: string; cpu?: string; bin?: { node?: string } }>;
    };
    const nodes = Object.values(packages).filter(
      ({ os, cpu, bin }) => bin?.node && `${os} ${cpu}` === platform,
    );
    expect(nodes).toMatchObject([{ version: expect.stringMatching(/^24\./u) }]);
  },
);
