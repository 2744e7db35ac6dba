import { describe, expect, it } from "@jest/globals";
import { blockMetaToWire, type BlockMeta, kindOfLevel } from "@hearth/block";
import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { REMOVED_AS_ORPHAN } from "./compaction.ts";
import { defaultCompactionSettings } from "./compaction-settings.ts";
import { checkCompaction } from "../../test/support/compaction-invariants.ts";
import { STATE_VERSION, encodeNoteOrphans } from "../state/command-codec.ts";
import { type CommandResult, MetastoreState } from "../state/metastore-state.ts";
import { encodeState, StateDecoder } from "../state/snapshot-codec.ts";
import { MAX_CANDIDATES, MAX_STEP_MS } from "./orphan-watch.ts";
import { block, START_MS, ulidAt, encodeAddBlocks } from "../../test/support/blocks.ts";
import { mergedBlocks } from "../../test/support/merged-blocks.ts";
import { slowDigest } from "../../test/support/slow-digest.ts";
import type { PollResult } from "../planning/plan-reports.ts";
import { applyPoll, nowAt, pollOf } from "../../test/support/planned-commands.ts";

const GRACE_MS = 60 * MINUTE_MS;
const random = seededRandom(5);

/**
 * A test harness that drives a metastore state with a manual clock. Orphan tracking starts at
 * `START_MS`.
 */
class Bench {
  state = new MetastoreState();
  nowMs = START_MS;

  constructor() {
    this.sweep([]);
  }

  /**
   * Advances the log time in small steps, imitating the regular worker polls that advance it in
   * production.
   */
  wait(ms: number): void {
    const endMs = this.nowMs + ms;
    while (this.nowMs < endMs) {
      this.nowMs = Math.min(endMs, this.nowMs + MAX_STEP_MS);
      this.apply(encodeAddBlocks([], this.envelope));
    }
  }

  /** Simulates a sweep of the bucket that finds `objects` and reports them in a single command. */
  sweep(objects: readonly BlockMeta[], fields: { isLast?: boolean; beganMs?: number } = {}) {
    const { isLast = true, beganMs = this.nowMs } = fields;
    const notes = { objects, sweepStartMs: beganMs, isLast, graceMs: GRACE_MS };
    const result = this.apply(encodeNoteOrphans(notes, this.envelope));
    if (result.type !== "orphans-noted") throw new Error(JSON.stringify(result));
    const { noted, removed } = result;
    return { noted, removed };
  }

  register(one: BlockMeta): readonly { reason: string }[] {
    const result = this.apply(encodeAddBlocks([one], this.envelope));
    return result.type === "blocks-added" ? result.rejections : [];
  }

  poll(fields: Parameters<typeof pollOf>[0] = {}): PollResult {
    return applyPoll(this.state, pollOf({ worker: "w", jobCapacity: 9, ...fields }), nowAt(this.nowMs), this);
  }

  apply(command: Uint8Array): CommandResult {
    const result = this.state.apply(command);
    const problems = checkCompaction(this.state.index, this.state);
    if (problems.length > 0) throw new Error(problems.join("; "));
    return result;
  }

  /**
   * Simulates a restart by restoring the state from a snapshot, and checks that its digest is
   * unchanged.
   */
  restart(): void {
    const decoder = new StateDecoder();
    for (const frame of encodeState(this.state.capture())) decoder.add(frame);
    const restored = decoder.finish();
    const digests = [this.state.digest(), slowDigest(this.state), restored.digest()];
    if (new Set(digests).size > 1) throw new Error(`the state differs after a restart: ${digests.join()}`);
    this.state = restored;
  }

  get candidates(): string[] {
    return Array.from(this.state.compaction.orphans.all(), ({ id }) => id);
  }

  get envelope() {
    const stampNanos = BigInt(this.nowMs) * 1_000_000n;
    return { version: STATE_VERSION, stampNanos };
  }
}

const segmentAt = (ms: number, fields: Partial<BlockMeta> = {}): BlockMeta =>
  block(ulidAt(ms, random), fields);
const mergedAt = (ms: number): BlockMeta => segmentAt(ms, { kind: kindOfLevel(1), tenant: "acme", shard: 3 });

describe("an unknown object", () => {
  it("is noted, noted again, and removed once it was first noted long enough ago", () => {
    const bench = new Bench();
    const [segment, merged] = [segmentAt(bench.nowMs), mergedAt(bench.nowMs)];
    expect(bench.sweep([segment, merged])).toEqual({ noted: 2, removed: 0 });
    bench.wait(GRACE_MS - 1);
    expect(bench.sweep([segment, merged])).toEqual({ noted: 0, removed: 0 });
    bench.wait(1);
    bench.restart();
    expect(bench.sweep([segment, merged])).toEqual({ noted: 0, removed: 2 });
    expect(bench.candidates).toEqual([]);
    const places = [segment, merged].map(({ id, tenant, shard, kind }) => ({ id, tenant, shard, kind }));
    expect([...bench.state.compaction.tombstones.all()]).toEqual(
      places.map((place) => expect.objectContaining({ ...place, cause: "orphan", sinceMs: bench.nowMs })),
    );
    expect(bench.sweep([segment, merged])).toEqual({ noted: 0, removed: 0 });
  });

  it("is not removed just because its id is old", () => {
    const bench = new Bench();
    bench.wait(9 * GRACE_MS);
    const segment = segmentAt(bench.nowMs - 8 * GRACE_MS);
    expect(bench.sweep([segment])).toEqual({ noted: 1, removed: 0 });
    bench.wait(MINUTE_MS);
    expect(bench.sweep([segment])).toEqual({ noted: 0, removed: 0 });
  });

  it("is not removed by the sweep that first found it, however often that sweep names it", () => {
    const bench = new Bench();
    const beganMs = bench.nowMs;
    const segment = segmentAt(bench.nowMs);
    bench.wait(1);
    bench.sweep([segment, segment], { beganMs, isLast: false });
    bench.wait(GRACE_MS);
    expect(bench.sweep([segment, segment], { beganMs })).toEqual({ noted: 0, removed: 0 });
  });

  it("is not removed by a sweep that started too early, however late its command is applied", () => {
    const bench = new Bench();
    const segment = segmentAt(bench.nowMs);
    bench.sweep([segment]);
    const firstMs = bench.nowMs;
    bench.wait(2 * GRACE_MS);
    expect(bench.sweep([segment], { beganMs: firstMs + GRACE_MS - 1 }).removed).toBe(0);
    expect(bench.sweep([segment], { beganMs: firstMs + GRACE_MS }).removed).toBe(1);
  });

  it("is removed only once if a command names it twice", () => {
    const bench = new Bench();
    const segment = segmentAt(bench.nowMs);
    bench.sweep([segment]);
    bench.wait(GRACE_MS);
    expect(bench.sweep([segment, segment])).toEqual({ noted: 0, removed: 1 });
    bench.restart();
    expect(bench.state.compaction.tombstones.count).toBe(1);
  });

  it("is forgotten when a complete sweep does not name it, and starts over when a later one does", () => {
    const bench = new Bench();
    const [one, other] = [segmentAt(bench.nowMs), segmentAt(bench.nowMs)];
    bench.sweep([one, other]);
    bench.wait(MINUTE_MS);
    bench.sweep([one], { isLast: false });
    expect(bench.candidates).toEqual([one.id, other.id]);
    bench.wait(MINUTE_MS);
    bench.sweep([one]);
    expect(bench.candidates).toEqual([one.id]);
    bench.wait(GRACE_MS);
    expect(bench.sweep([one, other])).toEqual({ noted: 1, removed: 1 });
  });

  it("is kept if the same id was found under another key", () => {
    const bench = new Bench();
    const segment = segmentAt(bench.nowMs);
    bench.sweep([segment]);
    bench.wait(GRACE_MS);
    expect(bench.sweep([{ ...segment, shard: 2 }]).removed).toBe(0);
    expect(bench.sweep([{ ...segment, tenant: "acme", kind: kindOfLevel(1) }]).removed).toBe(0);
    expect(bench.sweep([segment]).removed).toBe(1);
  });

  it("is left to later sweeps if there are too many", () => {
    const bench = new Bench();
    const many = Array.from({ length: MAX_CANDIDATES + 2 }, () => segmentAt(bench.nowMs));
    const notes = { sweepStartMs: bench.nowMs, isLast: true, graceMs: GRACE_MS };
    const { compaction } = bench.state;
    expect(compaction.noteOrphans({ ...notes, objects: many }, bench.nowMs).noted).toBe(MAX_CANDIDATES);
    const [first, last] = [many[0]!, many.at(-1)!];
    const laterMs = bench.nowMs + GRACE_MS;
    const again = { ...notes, objects: [first, last], sweepStartMs: laterMs };
    expect(compaction.noteOrphans(again, laterMs)).toEqual({ noted: 1, removed: 1 });
    expect(compaction.orphans.count).toBe(1);
  });
});

describe("a registered block", () => {
  it("is not an orphan if it was registered before the sweep", () => {
    const bench = new Bench();
    const segment = segmentAt(bench.nowMs);
    expect(bench.register(segment)).toEqual([]);
    expect(bench.sweep([segment])).toEqual({ noted: 0, removed: 0 });
  });

  it("stops being a candidate when it is registered", () => {
    const bench = new Bench();
    const segment = segmentAt(bench.nowMs);
    bench.sweep([segment]);
    bench.wait(GRACE_MS);
    expect(bench.register(segment)).toEqual([]);
    expect(bench.candidates).toEqual([]);
    expect(bench.sweep([segment])).toEqual({ noted: 0, removed: 0 });
    expect(bench.state.index.has(segment.id)).toBe(true);
  });

  it("is rejected if it was discarded, before and after its object is removed", () => {
    const bench = new Bench();
    const segment = segmentAt(bench.nowMs);
    bench.sweep([segment]);
    bench.wait(GRACE_MS);
    bench.sweep([segment]);
    const rejections = [{ block: segment.id, ...REMOVED_AS_ORPHAN }];
    expect(bench.register(segment)).toEqual(rejections);
    bench.restart();
    bench.wait(defaultCompactionSettings.tombstoneDelayMs);
    const [claim] = bench.poll().assigned;
    expect(bench.register(segment)).toEqual(rejections);
    const deleted = { claim: { job: BigInt(claim!.job), token: BigInt(claim!.token) } };
    bench.poll({ reports: [{ ...deleted, outcome: { case: "deleted", value: {} } }] });
    expect(bench.state.compaction.tombstones.get(segment.id)?.removedMs).toBe(bench.nowMs);
    expect(bench.register(segment)).toEqual(rejections);
    bench.restart();
    expect(bench.register(segment)).toEqual(rejections);
    expect(bench.state.index.has(segment.id)).toBe(false);
  });

  it("that was compacted is acknowledged, and is not an orphan while its tombstone exists", () => {
    const bench = new Bench();
    const segments = Array.from({ length: defaultCompactionSettings.levels[0]!.maxBlocks }, () =>
      segmentAt(bench.nowMs),
    );
    for (const segment of segments) bench.register(segment);
    const [claim] = bench.poll({}).assigned;
    const outputs = mergedBlocks(segments, random).map((one) => blockMetaToWire(one));
    const report = {
      claim: { job: BigInt(claim!.job), token: BigInt(claim!.token) },
      outcome: { case: "compacted" as const, value: { outputs } },
    };
    expect(bench.poll({ reports: [report] }).rejections).toEqual([]);
    expect(bench.sweep(segments)).toEqual({ noted: 0, removed: 0 });
    expect(bench.register(segments[0]!)).toEqual([]);
  });
});

describe("a report with outputs that were discarded", () => {
  it("is rejected, unlike one with registered outputs", () => {
    const bench = new Bench();
    const output = mergedAt(bench.nowMs);
    bench.sweep([output]);
    bench.wait(GRACE_MS);
    bench.sweep([output]);
    const outcome = { case: "compacted" as const, value: { outputs: [blockMetaToWire(output)] } };
    const { rejections } = bench.poll({ reports: [{ claim: { job: 7n, token: 8n }, outcome }] });
    expect(rejections.map(({ reason }) => reason)).toEqual(["the worker no longer holds the job"]);
  });
});

describe("the start of the orphan watch", () => {
  it.each([
    { name: "stays while both clocks run, however quiet the log is", stepMs: 0, moves: false },
    { name: "stays after a small step of the wall clock", stepMs: MAX_STEP_MS, moves: false },
    {
      name: "moves after a downtime or a jump ahead, which clears the candidates",
      stepMs: MAX_STEP_MS + 1,
      moves: true,
    },
    { name: "moves after a jump back", stepMs: -MAX_STEP_MS - 1, moves: true },
  ])("$name", ({ stepMs, moves }) => {
    const bench = new Bench();
    const segment = segmentAt(bench.nowMs);
    bench.sweep([segment]);
    bench.nowMs += GRACE_MS;
    bench.apply(encodeAddBlocks([], { ...bench.envelope, clockOffsetMs: stepMs }));
    bench.restart();
    expect(bench.candidates).toEqual(moves ? [] : [segment.id]);
    expect(bench.state.compaction.orphans.sinceMs).toBe(moves ? bench.nowMs + stepMs : START_MS);
  });
});

describe("the command for orphans", () => {
  it.each([
    { name: "an invalid id", object: { id: "01J2" } },
    { name: "an invalid tenant", object: { tenant: ".." } },
    { name: "an invalid shard", object: { shard: 0 } },
  ])("has no effect with $name", ({ object }) => {
    const bench = new Bench();
    const before = bench.state.digest();
    const objects = [{ ...segmentAt(bench.nowMs), ...object }];
    const notes = { objects, sweepStartMs: 1, isLast: true, graceMs: 1 };
    expect(bench.state.apply(encodeNoteOrphans(notes, bench.envelope)).type).toBe("rejected");
    expect(bench.state.digest()).toBe(before);
  });

  it("does not exist in version 2", () => {
    const notes = { objects: [], sweepStartMs: 0, isLast: true, graceMs: 0 };
    const envelope = { ...new Bench().envelope, version: 2 };
    expect(() => encodeNoteOrphans(notes, envelope)).toThrow(/version=2/u);
  });
});
