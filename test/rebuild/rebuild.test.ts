import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, describe, expect, it } from "@jest/globals";

import { queryStored, push, type Stored } from "../durability/client.ts";
import { valueOf } from "../durability/ledger.ts";
import { goldenFlags, ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { runRebuildCommand } from "./rebuild-command.ts";

const SERVICES = ["api", "billing", "cart"];
const SECONDS = [1, 2, 3, 4, 5];
const TIMEOUT_MS = 120_000;
/**
 * This flag lists the parts explicitly, because with `-target=all` the server would not open its
 * internal RPC port to other processes.
 */
const ALL_PARTS = "-target=metastore,segment-writer,query-backend,distributor,query-frontend";

async function pushAll(url: string): Promise<void> {
  for (const second of SECONDS) {
    await Promise.all(SERVICES.map((service) => push(url, [{ service, second }])));
  }
}

function askForAll(url: string): Promise<Stored[]> {
  return Promise.all(SERVICES.map((service) => queryStored(url, service, SECONDS.length)));
}

const pushed = SERVICES.map((service) => {
  const points = new Map(SECONDS.map((second) => [second, valueOf({ service, second })]));
  const total = [...points.values()].reduce((sum, value) => sum + value, 0);
  return { points, flameGraphTotal: total, profileTotal: total };
});

/**
 * Parses the counts from the summary that `rebuild-index` prints. `superseded` counts the objects
 * that were already compacted but are still in the bucket.
 */
function countsOf(stdout: string): { listed: number; registered: number; superseded: number } {
  const [, registered, listed] =
    /^The index is rebuilt: (\d+) of (\d+) objects registered in /mu.exec(stdout) ?? [];
  const [, superseded = 0] = /^Superseded: (\d+)\./mu.exec(stdout) ?? [];
  return { listed: Number(listed), registered: Number(registered), superseded: Number(superseded) };
}

describe("a server that lost its metastore's folders", () => {
  const folder = temporaryFolder("rebuild");
  const bucket = join(folder.path, "bucket");
  const metastore = join(folder.path, "metastore");
  const options = { dir: folder.path, flags: goldenFlags };
  afterAll(() => folder.remove());

  it(
    "returns the same data after the index is rebuilt offline, and damaged objects are listed",
    async () => {
      await using first = await ServerProcess.start(options);
      await pushAll(first.url);
      expect(await askForAll(first.url)).toEqual(pushed);
      await first.kill("SIGTERM");
      rmSync(metastore, { recursive: true });
      writeFileSync(join(bucket, "segments", "notes.txt"), "left by a user");
      const flags = [
        `-storage.filesystem.dir=${bucket}`,
        `-metastore.raft.dir=${join(metastore, "raft")}`,
        `-metastore.raft.snapshots-dir=${join(metastore, "snapshots")}`,
      ];
      const result = await runRebuildCommand(flags);
      expect(result.stderr).toBe(
        "not registered: segments/notes.txt: foreign: it is not the key of a block\n",
      );
      expect(result.stdout).toContain("Not registered: 1 foreign. Each is named above.\n");
      expect(result.exitCode).toBe(1);
      await using server = await ServerProcess.start(options);
      expect(await askForAll(server.url)).toEqual(pushed);
      const second = await runRebuildCommand(flags);
      expect(second).toMatchObject({ exitCode: 1, stdout: "" });
      expect(second.stderr).toMatch(/another process/u);
    },
    TIMEOUT_MS,
  );

  it(
    "returns the same data after the index is lost again and rebuilt through the running metastore",
    async () => {
      rmSync(metastore, { recursive: true });
      rmSync(join(bucket, "segments", "notes.txt"));
      await using server = await ServerProcess.launch({ ...options, flags: [...goldenFlags, ALL_PARTS] });
      await server.waitUntilReady({ orLogs: /this metastore does not own the bucket/u });
      const ready = await fetch(`${server.url}/ready`);
      expect(ready.status).toBe(503);
      expect(await ready.text()).toContain("npm run rebuild-index");
      const result = await runRebuildCommand([
        `-storage.filesystem.dir=${bucket}`,
        `-metastore.address=${server.rpcAddress}`,
      ]);
      expect(result).toMatchObject({ exitCode: 0, stderr: "" });
      const { listed, registered, superseded } = countsOf(result.stdout);
      expect(registered).toBeGreaterThan(0);
      expect(registered + superseded).toBe(listed);
      expect(await askForAll(server.url)).toEqual(pushed);
    },
    TIMEOUT_MS,
  );
});

describe("rebuild-index", () => {
  it.each([
    { name: "a missing folder", flags: ["-storage.filesystem.dir=/nowhere/at/all"], exitCode: 1 },
    { name: "an unknown flag", flags: ["-storage.dir=/tmp"], exitCode: 2 },
  ])("does nothing with $name", async ({ flags, exitCode }) => {
    const result = await runRebuildCommand(flags);
    expect(result).toMatchObject({ exitCode, stdout: "" });
    expect(result.stderr).toMatch(/^rebuild-index: /u);
  });
});
