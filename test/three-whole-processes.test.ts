import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { queryStored, push } from "./durability/client.ts";
import { valueOf } from "./durability/ledger.ts";
import { listArrivals, sendInvalidUpload } from "./support/arrivals.ts";
import { stablePorts } from "./support/stable-ports.ts";
import { goldenFlags, ServerProcess } from "./support/server-process.ts";
import { temporaryFolder } from "./support/temporary-folder.ts";
import { waitUntil } from "./support/wait-until.ts";

const SERVICE = "cart";
const TIMEOUT_MS = 120_000;

/**
 * The three processes share a bucket, and their metastores form a single Raft group. Any process
 * can therefore handle any push or query.
 */
describe("three processes with all parts", () => {
  const folder = temporaryFolder("three-whole");
  const servers: ServerProcess[] = [];

  beforeAll(async () => {
    const ports = await stablePorts(9);
    const [http, rpc, peer] = [ports.slice(0, 3), ports.slice(3, 6), ports.slice(6)];
    const peers = peer.map((port) => `127.0.0.1:${port}`);
    const flags = [
      ...goldenFlags,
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
        flags: [...flags, `-metastore.raft.server-id=${name}`],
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
