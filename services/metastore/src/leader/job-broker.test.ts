import { describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import { DOWNSAMPLED_KINDS, kindOfLevel } from "@hearth/block";
import { PollJobsRequestSchema } from "@hearth/proto/hearth/metastore/v1";
import { seededRandom } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { CommandProposer } from "./proposals/command-proposer.ts";
import { defaultCompactionSettings } from "../compaction/compaction-settings.ts";
import { STATE_VERSION } from "../state/command-codec.ts";
import { JobBroker } from "./job-broker.ts";
import { MetastoreStateMachine } from "../state/metastore-state-machine.ts";
import { metastoreMetrics } from "../metrics/metrics.ts";
import type { LogRole } from "@hearth/raft-node";
import { block, clockOfBlocks, START_MS, ulidAt, encodeAddBlocks } from "../../test/support/blocks.ts";
import { applyDecisions, dropsOf } from "../../test/support/planned-commands.ts";
import { planPastDayJobs } from "../planning/past-day-jobs.ts";

const { signal } = new AbortController();
const random = seededRandom(5);

/** A job broker backed by an in-memory log. */
class Fixture {
  readonly stateMachine = new MetastoreStateMachine();
  nowMs = START_MS;
  role: LogRole = "leader";
  entryCount = 0;
  hasBlocks = true;
  readonly ownership = {
    isForeign: false,
    isConfirmed: true,
    confirm: async () => this.ownership.isConfirmed,
  };
  readonly #log = {
    status: () => ({ role: this.role, term: 1 }),
    readIndex: async () => 0,
    propose: async (command: Uint8Array) => {
      this.entryCount++;
      const outcome = this.stateMachine.apply(command);
      if (outcome.type === "unsupported") throw new Error(outcome.reason);
      return outcome.result;
    },
  };
  readonly broker: JobBroker;

  constructor() {
    const deps = {
      log: this.#log as never,
      stateMachine: this.stateMachine,
      clock: {
        ...clockOfBlocks,
        monotonicMs: () => this.nowMs,
        nowMs: () => this.nowMs,
        nowNanos: () => BigInt(this.nowMs) * 1_000_000n,
      },
      commandVersion: () => STATE_VERSION,
      metrics: metastoreMetrics(new MetricRegistry()),
    };
    const proposer = new CommandProposer(deps, { applyTimeoutMs: 1_000 });
    this.broker = new JobBroker(
      {
        ...deps,
        proposer,
        ownership: this.ownership,
        hasBlocks: () => this.hasBlocks,
        deletionKeepMs: () => defaultCompactionSettings.deletionKeepMs,
      },
      defaultCompactionSettings,
    );
    this.register(0);
    // The log time runs from the first time that the leader asks for it.
    proposer.now();
  }

  register(count: number): void {
    const blocks = Array.from({ length: count }, () => block(ulidAt(this.nowMs, random)));
    const stampNanos = BigInt(this.nowMs) * 1_000_000n;
    const envelope = { version: STATE_VERSION, stampNanos };
    this.stateMachine.apply(encodeAddBlocks(blocks, envelope));
  }

  poll(worker = "w1") {
    const request = create(PollJobsRequestSchema, {
      worker,
      jobCapacity: 2,
    });
    return this.broker.poll(request, signal);
  }
}

describe("a poll for jobs", () => {
  it("returns the blocks of a job with all their metadata", async () => {
    const fixture = new Fixture();
    fixture.register(defaultCompactionSettings.levels[0]!.maxBlocks);
    const { compactions, leaseMs } = await fixture.poll();
    expect(Number(leaseMs)).toBe(defaultCompactionSettings.leaseMs);
    const [first] = compactions;
    const [job] = fixture.stateMachine.state.compaction.jobs.all();
    expect(first?.sources.map(({ id }) => id)).toEqual(job?.blocks);
    expect(first?.sources[0]?.datasets.length).toBe(1);
  });

  it("neither starts nor finishes a job while the index is catching up", async () => {
    const fixture = new Fixture();
    fixture.register(defaultCompactionSettings.levels[0]!.maxBlocks);
    fixture.hasBlocks = false;
    expect((await fixture.poll()).compactions).toEqual([]);
    const report = create(PollJobsRequestSchema, {
      worker: "w1",
      reports: [{ claim: { job: 1n, token: 1n }, outcome: { case: "returned", value: {} } }],
    });
    await expect(fixture.broker.poll(report, signal)).rejects.toThrow("compaction is paused");
    fixture.hasBlocks = true;
    expect((await fixture.poll()).compactions).toHaveLength(1);
  });

  it.each([
    { name: "lets segments wait if nobody reads them", requestedAtMs: [], atMs: 59_000, want: 0 },
    {
      name: "lets segments wait for a quarter of the time on request",
      requestedAtMs: [0],
      atMs: 14_000,
      want: 0,
    },
    { name: "merges them early after that", requestedAtMs: [0], atMs: 15_000, want: 1 },
    { name: "stops compacting early after half a minute", requestedAtMs: [0], atMs: 30_000, want: 0 },
    {
      name: "keeps compacting early while queries ask for it",
      requestedAtMs: [0, 20_000],
      atMs: 40_000,
      want: 1,
    },
  ])("$name", async ({ requestedAtMs, atMs, want }) => {
    const fixture = new Fixture();
    fixture.register(30);
    for (const offsetMs of requestedAtMs) {
      fixture.nowMs = START_MS + offsetMs;
      fixture.broker.compactEarly();
    }
    fixture.nowMs = START_MS + atMs;
    expect((await fixture.poll()).compactions).toHaveLength(want);
  });

  it("is not logged while there is nothing to do", async () => {
    const fixture = new Fixture();
    fixture.register(19);
    fixture.nowMs += 30_000;
    expect((await fixture.poll()).compactions).toEqual([]);
    expect(fixture.entryCount).toBe(0);
  });

  it("is logged when a queue is ready, a lease has ended, or a response was lost", async () => {
    const fixture = new Fixture();
    fixture.register(2);
    fixture.nowMs += defaultCompactionSettings.levels[0]!.maxAgeMs;
    const { compactions } = await fixture.poll();
    expect(compactions.length).toBe(1);
    expect((await fixture.poll()).compactions).toEqual(compactions);
    expect((await fixture.poll("w2")).compactions).toEqual([]);
    // One entry ends a minute of silence, one assigns the job, and one precedes sending it again.
    expect(fixture.entryCount).toBe(3);
    fixture.nowMs += defaultCompactionSettings.leaseMs + 1;
    expect((await fixture.poll("w2")).compactions.length).toBe(1);
  });

  it("is logged when a past-day job waits", async () => {
    const fixture = new Fixture();
    const { state } = fixture.stateMachine;
    state.compaction.addBlock(
      block(ulidAt(START_MS, random), { kind: kindOfLevel(3), tenant: "acme" }),
      state.now,
    );
    const cutoffs = [{ tenant: "acme", kind: DOWNSAMPLED_KINDS[0]!, beforeMs: START_MS + 48 * 3_600_000 }];
    const { decisions } = planPastDayJobs(state, { cutoffs, maxJobs: 1, maxBlocks: 1, maxBytes: 1 });
    applyDecisions(state, decisions, state.now);
    expect((await fixture.poll()).compactions.length).toBe(1);
  });

  it("gives different jobs to workers that poll at the same time", async () => {
    const fixture = new Fixture();
    fixture.register(3 * defaultCompactionSettings.levels[0]!.maxBlocks);
    const orders = await Promise.all([fixture.poll("w1"), fixture.poll("w2")]);
    expect(orders.map(({ compactions }) => compactions.length)).toEqual([2, 1]);
  });

  it("considers lone blocks", async () => {
    const fixture = new Fixture();
    fixture.register(1);
    fixture.nowMs += defaultCompactionSettings.loneAgeMs;
    expect((await fixture.poll()).compactions.length).toBe(1);
  });

  it("is logged every minute, so that log time advances", async () => {
    const fixture = new Fixture();
    for (let second = 0; second < 600; second += 5) {
      fixture.nowMs += 5_000;
      await fixture.poll();
    }
    expect(fixture.entryCount).toBe(10);
    expect(fixture.nowMs - fixture.stateMachine.state.lastLogTimeMs).toBeLessThan(60_000);
  });

  it("is left to the leader", async () => {
    const fixture = new Fixture();
    fixture.role = "follower";
    await fixture.poll();
    expect(fixture.entryCount).toBe(1);
  });

  it("returns no objects to remove while the ownership of the bucket cannot be confirmed, and returns them later", async () => {
    const fixture = new Fixture();
    fixture.register(1);
    const { state } = fixture.stateMachine;
    applyDecisions(state, dropsOf(state.index.blockRefs(), "expired"), state.now);
    expect(state.index.blockCount).toBe(0);
    fixture.nowMs += defaultCompactionSettings.tombstoneDelayMs + 1;
    fixture.ownership.isConfirmed = false;
    expect((await fixture.poll()).deletions).toEqual([]);
    fixture.ownership.isConfirmed = true;
    expect((await fixture.poll()).deletions).toMatchObject([{ objects: [{ shard: 1 }] }]);
  });

  it.each([5, 7])("is not logged if it reports an output of format %i", async (formatVersion) => {
    const fixture = new Fixture();
    const outcome = { case: "compacted" as const, value: { outputs: [{ formatVersion }] } };
    const request = create(PollJobsRequestSchema, {
      worker: "w1",
      reports: [{ claim: { job: 1n, token: 1n }, outcome }],
    });
    await expect(fixture.broker.poll(request, signal)).rejects.toThrow("this build cannot read it");
    expect(fixture.entryCount).toBe(0);
  });

  it("is rejected without a worker", async () => {
    await expect(new Fixture().poll("")).rejects.toThrow("worker must not be empty");
  });
});
