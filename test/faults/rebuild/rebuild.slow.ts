import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { queryStored, push, type Stored } from "../durability/client.ts";
import { valueOf } from "../durability/ledger.ts";
import { goldenFlags, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { runHearth, runRebuildCommand } from "./rebuild-command.ts";

const SERVICES = ["api", "billing", "cart"];
const SECONDS = [1, 2, 3, 4, 5];
const TIMEOUT_MS = 120_000;
/** The previous owner of the bucket is known to have stopped in these tests. */
const NO_WAIT = "-metastore.takeover-wait=0s";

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

describe("a server that lost its metastore's folders", () => {
  const folder = temporaryFolder("rebuild");
  const bucket = join(folder.path, "bucket");
  const metastore = join(folder.path, "metastore");
  const options = { dir: folder.path, flags: goldenFlags };
  afterAll(() => folder.remove());

  it(
    "returns the same data after the index is rebuilt offline, and corrupt objects are listed",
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
        NO_WAIT,
      ];
      const result = await runRebuildCommand(flags);
      expect(result.stderr).toContain("foreign: segments/notes.txt: it is not the key of a block\n");
      expect(result.stdout).toContain("Problems: 1 foreign.");
      expect(result.exitCode).toBe(3);
      await using server = await ServerProcess.start(options);
      expect(await askForAll(server.url)).toEqual(pushed);
    },
    TIMEOUT_MS,
  );

  it(
    "returns the same data after the index is lost again and rebuilt with the command that /ready prints",
    async () => {
      rmSync(metastore, { recursive: true });
      rmSync(join(bucket, "segments", "notes.txt"));
      await using server = await ServerProcess.launch({ ...options, flags: [...goldenFlags, NO_WAIT] });
      await server.waitUntilReady({ orLogs: /this metastore does not own the bucket/u });
      const ready = await fetch(`${server.url}/ready`);
      expect(ready.status).toBe(503);
      const [, advice = ""] =
        /'(?:npm start --|hearth) (rebuild-index[^']*)'/u.exec(await ready.text()) ?? [];
      const result = await runHearth(advice.split(" "));
      expect(result).toMatchObject({
        exitCode: 0,
        stderr: expect.stringMatching(/^Using the running server/u),
      });
      expect(result.stdout).toMatch(
        /The index is rebuilt: ([1-9]\d*) blocks?, of which this run added \1\./u,
      );
      expect(await askForAll(server.url)).toEqual(pushed);
    },
    TIMEOUT_MS,
  );
});

describe("a command beside a running server, which sees only the name of its configuration file", () => {
  const folder = temporaryFolder("beside");
  const file = join(folder.path, "config.yaml");
  const run = (...words: string[]) => runHearth(words, { HEARTH_CONFIG_FILE: file });
  let server: ServerProcess;
  beforeAll(async () => {
    writeFileSync(file, "storage:\n  prefix: ${ONLY_THE_SERVER_KNOWS}\n");
    const flags = [...goldenFlags, `-config.file=${file}`, "-config.expand-env"];
    server = await ServerProcess.start({ dir: folder.path, flags, env: { ONLY_THE_SERVER_KNOWS: "team" } });
    await pushAll(server.url);
  }, TIMEOUT_MS);
  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    folder.remove();
  });

  it.each([
    { command: "rebuild-index", exitCode: 0, says: /The index is rebuilt: [1-9]/u },
    { command: "rebuild-index -after-restore", exitCode: 0, says: /The index is rebuilt: [1-9]/u },
    { command: "storage check", exitCode: 0, says: /Checking .*bucket\/team\n/u },
    {
      command: "delete-profiles --tenant nobody --selector {} --reason test",
      exitCode: 0,
      says: /requested .*: test/u,
    },
  ])(
    "$command uses the server's settings and leaves it serving",
    async ({ command, exitCode, says }) => {
      const result = await run(...command.split(" "));
      expect(result.stdout + result.stderr).toMatch(says);
      expect(result.exitCode).toBe(exitCode);
      expect(await askForAll(server.url)).toEqual(pushed);
    },
    TIMEOUT_MS,
  );

  it(
    "rebuild-index does not take the bucket from a server that hangs",
    async () => {
      process.kill(server.pid, "SIGSTOP");
      const flags = [`-storage.filesystem.dir=${join(folder.path, "bucket", "team")}`, NO_WAIT];
      const result = await runRebuildCommand(flags).finally(() => process.kill(server.pid, "SIGCONT"));
      expect(result).toMatchObject({ exitCode: 3, stderr: expect.stringContaining("does not respond") });
    },
    TIMEOUT_MS,
  );

  it(
    "rebuild-index does not take the bucket for another index",
    async () => {
      const result = await runRebuildCommand([
        `-storage.filesystem.dir=${join(folder.path, "bucket", "team")}`,
        `-metastore.raft.dir=${join(folder.path, "second")}`,
        "-metastore.takeover-wait=100s",
      ]);
      expect(result).toMatchObject({ exitCode: 3, stderr: expect.stringContaining("still running") });
      expect(await askForAll(server.url)).toEqual(pushed);
    },
    TIMEOUT_MS,
  );
});

describe("rebuild-index", () => {
  it.each([
    { name: "a missing folder", flags: ["-storage.filesystem.dir=/nowhere/at/all"], exitCode: 3 },
    { name: "an unknown flag", flags: ["-storage.dir=/tmp"], exitCode: 2 },
  ])("does nothing with $name", async ({ flags, exitCode }) => {
    const result = await runRebuildCommand(flags);
    expect(result).toMatchObject({ exitCode, stdout: "" });
    expect(result.stderr).toMatch(/^rebuild-index: /u);
  });
});
