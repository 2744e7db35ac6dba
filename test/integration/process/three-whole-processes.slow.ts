import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { authFileText } from "@hearth/auth/testing";

import { metricOf } from "../../faults/cluster/cluster.ts";
import { queryStored, push } from "../../faults/durability/client.ts";
import { valueOf } from "../../faults/durability/ledger.ts";
import { listArrivals, sendInvalidUpload } from "../../support/arrivals.ts";
import { stablePorts } from "../../support/stable-ports.ts";
import { goldenFlags, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";

const SERVICE = "cart";
const TIMEOUT_MS = 120_000;
const [OLD, NEW] = ["o".repeat(32), "n".repeat(32)];

/**
 * The three processes share a bucket, and their metastores form a single Raft group. Any process
 * can therefore handle any push or query. They need the internal token to call each other.
 */
describe("three processes with all components", () => {
  const folder = temporaryFolder("three-whole");
  const servers: ServerProcess[] = [];
  const authFile = join(folder.path, "auth.yaml");
  const secretFile = (n: number): string => join(folder.path, `secret-${n}`);
  let peers: string[];

  /** Replaces the secrets of one process, and waits until it uses them. */
  async function giveSecrets(n: number, secrets: readonly string[]): Promise<void> {
    const reloadCount = (): number => servers[n]!.logs.split("file reloaded").length;
    const before = reloadCount();
    writeFileSync(`${secretFile(n)}.new`, secrets.join("\n"));
    renameSync(`${secretFile(n)}.new`, secretFile(n));
    await waitUntil(() => reloadCount() > before, { timeoutMs: 60_000, what: () => "the reload" });
  }

  beforeAll(async () => {
    const ports = await stablePorts(9);
    const [http, rpc, peer] = [ports.slice(0, 3), ports.slice(3, 6), ports.slice(6)];
    peers = peer.map((port) => `127.0.0.1:${port}`);
    writeFileSync(
      authFile,
      authFileText({ anonymous: { tenants: "all", roles: ["write", "read", "monitor"] } }),
    );
    for (const n of peers.keys()) writeFileSync(secretFile(n), OLD);
    const flags = [
      ...goldenFlags,
      `-auth.file=${authFile}`,
      "-auth.reload-period=50ms",
      // Raise the timeouts to allow for a busy machine, where the first push may have a long wait
      // for worker threads to start or for a leader to be elected.
      "-distributor.push.timeout=60s",
      "-segment-writer.metadata-update-timeout=50s",
      `-storage.filesystem.dir=${join(folder.path, "bucket")}`,
      `-metastore.raft.bootstrap-peers=${peers.join(",")}`,
      `-distributor.address=${rpc.map((port) => `127.0.0.1:${port}`).join(",")}`,
      // This address is deliberately unreachable. A process that runs its own metastore should
      // ignore the setting.
      "-metastore.address=127.0.0.1:9",
    ];
    const starting = peers.map((name, n) =>
      ServerProcess.start({
        dir: join(folder.path, String(n)),
        flags: [...flags, `-metastore.raft.server-id=${name}`, `-auth.secret-file=${secretFile(n)}`],
        ports: { http: http[n]!, rpc: rpc[n]! },
      }),
    );
    servers.push(...(await Promise.all(starting)));
  }, TIMEOUT_MS);

  afterAll(async () => {
    await Promise.all(servers.map((server) => server[Symbol.asyncDispose]()));
    folder.remove();
  });

  it(
    "list the arrivals at all of them, each once",
    async () => {
      await Promise.all(servers.map(({ url }) => sendInvalidUpload(url, "arriving")));
      let counts: bigint[] = [];
      const isComplete = async (): Promise<boolean> => {
        const { arrivals, missingDistributors } = await listArrivals(servers[0]!.url, "arriving");
        counts = arrivals.map(({ profileCount }) => profileCount);
        return missingDistributors.length === 0;
      };
      await waitUntil(isComplete, { timeoutMs: 60_000, what: () => "all distributors" });
      expect(counts).toEqual([3n]);
    },
    TIMEOUT_MS,
  );

  it(
    "reject none of each other's calls while their secret is replaced",
    async () => {
      const seconds: number[] = [];
      for (const secrets of [[OLD, NEW], [NEW, OLD], [NEW]]) {
        for (const n of servers.keys()) await giveSecrets(n, secrets);
        const pushes = servers.map(({ url }) => ({ url, second: seconds.push(seconds.length + 1) }));
        await Promise.all(pushes.map(({ url, second }) => push(url, [{ service: "rotated", second }])));
      }
      for (const server of servers) {
        expect([...(await queryStored(server.url, "rotated", 9)).points.keys()]).toEqual(seconds);
        expect(await metricOf(server, "pyroscope_auth_internal_rejections_total")).toBe(0);
      }
    },
    TIMEOUT_MS,
  );

  it("reject unauthenticated clients on both internal ports", async () => {
    for (const address of [servers[0]!.rpcAddress, peers[0]]) {
      const url = `http://${address}/hearth.metastore.v1.TenantService/GetTenants`;
      const headers = { "content-type": "application/proto" };
      expect((await fetch(url, { method: "POST", headers })).status).toBe(401);
    }
  });

  it(
    "say why one with a wrong secret is not ready, until it is corrected",
    async () => {
      const { url } = servers[0]!;
      await giveSecrets(0, [OLD]);
      const saysWhy = async (): Promise<boolean> =>
        (await (await fetch(`${url}/ready?scope=process`)).text()).includes("the same -auth.secret-file");
      await waitUntil(saysWhy, { timeoutMs: 60_000, what: () => "the reason" });
      await giveSecrets(0, [NEW]);
      for (const server of servers) await server.waitUntilReady();
    },
    TIMEOUT_MS,
  );

  it(
    "are not joined by a process that has no secret",
    async () => {
      const flags = [`-auth.file=${authFile}`, "-target=distributor"];
      await expect(ServerProcess.start({ dir: join(folder.path, "open"), flags })).rejects.toThrow(
        /anybody could act as any tenant.*give all processes the same -auth.secret-file/u,
      );
    },
    TIMEOUT_MS,
  );

  it(
    "all return the profiles that any of them received, even after one is lost",
    async () => {
      const seconds = servers.map((_, n) => n + 1);
      await Promise.all(servers.map(({ url }, n) => push(url, [{ service: SERVICE, second: n + 1 }])));
      for (const { url } of servers) expect(await queryStored(url, SERVICE, 9)).toEqual(stored(seconds));
      await servers[0]!.kill("SIGKILL");
      for (const { url } of servers.slice(1)) {
        seconds.push(seconds.length + 1);
        await push(url, [{ service: SERVICE, second: seconds.length }]);
        expect(await queryStored(url, SERVICE, 9)).toEqual(stored(seconds));
      }
    },
    TIMEOUT_MS,
  );
});

function stored(seconds: readonly number[]) {
  const points = new Map(seconds.map((second) => [second, valueOf({ service: SERVICE, second })]));
  const total = [...points.values()].reduce((sum, value) => sum + value, 0);
  return { points, flameGraphTotal: total, profileTotal: total };
}
