import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createClient } from "@connectrpc/connect";
import { blockMetaFromWire, blockMetaToWire } from "@hearth/block";
import { type CompactionJob, CompactionService, IndexService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { freePorts } from "@hearth/testing";
import { afterEach, expect, it, jest } from "@jest/globals";

import { JobScheduler } from "../../src/planning/job-scheduler.ts";
import { MetastoreStateMachine } from "../../src/state/metastore-state-machine.ts";
import { packedBlock, START_MS, ulidAt } from "../support/blocks.ts";
import { mergedBlocks } from "../support/merged-blocks.ts";
import { type GroupMember, newBucket, startMember, until } from "../support/metastore-group.ts";

const random = seededRandom(1);

afterEach(() => void jest.restoreAllMocks());

it("a group that restarts with another policy reaches the same state, and then assigns differently", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "metastore-policy-"));
  const names = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const bucket = newBucket();
  const histories = watchDigests();
  async function start(maxblocks: number, life: AsyncDisposableStack): Promise<GroupMember[]> {
    // Only full jobs start, and no lease ends, however slow the machine is.
    const more = { levels: [{ maxblocks, maxage: "24h" }], jobLeaseMs: HOUR_MS };
    const members = await Promise.all(
      names.map((name, at) =>
        startMember(join(folder.path, String(at)), { name, names, bucket, more }, life),
      ),
    );
    await until(async () => members.every(({ metastore }) => metastore.readinessProblem() === undefined));
    return members;
  }

  await using firstLife = new AsyncDisposableStack();
  const before = await start(2, firstLife);
  const packedBlocks = [1, 2, 3, 4, 5].flatMap((shard) =>
    [0, 1, 2].map(() => packedBlock(ulidAt(START_MS + shard, random), { shard })),
  );
  await createClient(IndexService, toLeader(before)).addBlocks({ packedBlocks });
  const first = await takeJob(before, "a");
  await allApplied(before);
  await before[0]!.admin.snapshotNow({});
  const second = await takeJob(before, "b");
  await finish(before, "a", first);
  await allApplied(before);
  await firstLife.disposeAsync();
  expect([first, second].map(({ shard, sources }) => [shard, sources.length])).toEqual([
    [1, 2],
    [2, 2],
  ]);
  const [recorded = []] = histories.values();
  histories.clear();

  reverseOffers();
  await using secondLife = new AsyncDisposableStack();
  const after = await start(3, secondLife);
  await allApplied(after);
  const replayed = Array.from(histories.values(), (digests) =>
    digests.slice(0, digests.lastIndexOf(recorded.at(-1)!) + 1),
  );
  // The node with the snapshot applies only the second assignment and the report.
  expect(replayed.toSorted((a, b) => a.length - b.length)).toEqual([recorded.slice(-2), recorded, recorded]);

  const third = await takeJob(after, "c");
  expect([third.shard, third.sources.length]).toEqual([5, 3]);
  await finish(after, "b", second);
  await allApplied(after);
  expect(new Set(Array.from(histories.values(), (digests) => digests.at(-1))).size).toBe(1);
}, 90_000);

/** Collects each node's digest after every command. */
function watchDigests(): Map<MetastoreStateMachine, string[]> {
  const histories = new Map<MetastoreStateMachine, string[]>();
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its receiver
  const { apply } = MetastoreStateMachine.prototype;
  jest.spyOn(MetastoreStateMachine.prototype, "apply").mockImplementation(function (
    this: MetastoreStateMachine,
    command,
  ) {
    const outcome = apply.call(this, command);
    histories.set(this, [...(histories.get(this) ?? []), this.digest()]);
    return outcome;
  });
  return histories;
}

function reverseOffers(): void {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its receiver
  const { offers } = JobScheduler.prototype;
  jest.spyOn(JobScheduler.prototype, "offers").mockImplementation(function* (this: JobScheduler) {
    yield* [...offers.call(this)].toReversed();
    return undefined;
  });
}

function toLeader(members: readonly GroupMember[]) {
  const leader = members.find(({ metastore }) => metastore.status()?.role === "leader");
  return inProcessTransport(leader!.metastore.services, []);
}

async function allApplied(members: readonly GroupMember[]): Promise<void> {
  const lastIndex = Math.max(...members.map(({ metastore }) => metastore.status()!.lastIndex));
  await until(async () => members.every(({ metastore }) => metastore.status()!.appliedIndex >= lastIndex));
}

/** Polls until the leader has caught up with the bucket, and hands out a job. */
async function takeJob(members: readonly GroupMember[], worker: string): Promise<CompactionJob> {
  let job: CompactionJob | undefined;
  await until(async () => {
    const client = createClient(CompactionService, toLeader(members));
    [job] = (await client.pollJobs({ worker, jobCapacity: 1 })).compactions;
    return job !== undefined;
  });
  return job!;
}

async function finish(
  members: readonly GroupMember[],
  worker: string,
  { claim, sources }: CompactionJob,
): Promise<void> {
  const leader = toLeader(members);
  const { blocks } = await createClient(IndexService, leader).getBlocks({ ids: sources.map(({ id }) => id) });
  const outputs = mergedBlocks(blocks.map(blockMetaFromWire), random).map(blockMetaToWire);
  const reports = [{ claim: claim!, outcome: { case: "compacted" as const, value: { outputs } } }];
  expect(await createClient(CompactionService, leader).pollJobs({ worker, reports })).toMatchObject({
    rejections: [],
  });
}
