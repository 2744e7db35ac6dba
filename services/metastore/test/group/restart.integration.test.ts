import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";

import { createClient } from "@connectrpc/connect";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { freePorts } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { packedBlock, START_MS, ulidAt } from "../support/blocks.ts";
import { type GroupMember, newBucket, startMember, until } from "../support/metastore-group.ts";

/** The log ends shortly before the second snapshot, so a restart has much to apply. */
const SNAPSHOTS = { snapshotIntervalMs: 10, snapshotThresholdEntries: 400 };
const ENTRY_COUNT = 750;
const BLOCKS_PER_ENTRY = 10;

it("a restarted follower is ready only when it has applied its log again", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "metastore-restart-"));
  await using opened = new AsyncDisposableStack();
  const names = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const bucket = newBucket();
  const lives = names.map(() => opened.use(new AsyncDisposableStack()));
  const start = (at: number, life: AsyncDisposableStack): Promise<GroupMember> =>
    startMember(join(folder.path, String(at)), { name: names[at]!, names, bucket, more: SNAPSHOTS }, life);
  const members = await Promise.all(lives.map((life, at) => start(at, life)));
  await until(async () => members.every(({ metastore }) => metastore.readinessProblem() === undefined));
  const leader = members.find(({ metastore }) => metastore.status()?.role === "leader")!;
  const at = members.findIndex((member) => member !== leader);
  await registerBlocks(leader);
  const { lastIndex } = leader.metastore.status()!;
  await until(async () => members[at]!.metastore.status()!.appliedIndex >= lastIndex);

  await lives[at]!.disposeAsync();
  const { metastore } = await start(at, opened);
  while (metastore.readinessProblem() !== undefined) await setImmediate();

  expect(metastore.status()!.appliedIndex).toBeGreaterThanOrEqual(lastIndex);
}, 90_000);

it("a node's wait for readiness runs out even if no probe asks", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "metastore-ready-"));
  await using opened = new AsyncDisposableStack();
  const names = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const logged: string[] = [];
  const logger = { ...noopLogger, info: (message: string) => void logged.push(message) };
  const common = { names, bucket: newBucket(), logger, more: { minReadyDurationMs: 100 } };
  await Promise.all(
    names.map((name, at) => startMember(join(folder.path, String(at)), { ...common, name }, opened)),
  );
  const readyCount = (): number => logged.filter((message) => message === "metastore is ready").length;
  await until(async () => readyCount() >= 3);
  expect(readyCount()).toBe(3);
}, 90_000);

async function registerBlocks({ metastore }: GroupMember): Promise<void> {
  const index = createClient(IndexService, inProcessTransport(metastore.services, []));
  const random = seededRandom(1);
  const newBlock = (): Uint8Array => packedBlock(ulidAt(START_MS, random));
  for (let entry = 0; entry < ENTRY_COUNT; entry++)
    await index.addBlocks({ packedBlocks: Array.from({ length: BLOCKS_PER_ENTRY }, newBlock) });
}
