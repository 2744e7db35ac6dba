/**
 * Records the log for `recorded-log.test.ts`. Run it once for each new `STATE_VERSION`, and keep
 * older recordings for as long as their versions are supported. It overwrites the recording of the
 * current version, which must not change once that version has been released.
 *
 *   npm run generate -- log
 */
import { writeFileSync } from "node:fs";
import { type BlockMeta, rollupPeriodOf, kindOfLevel, targetKindOfLevel } from "@hearth/block";
import { seededRandom } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import { TOMBSTONE_CAUSES } from "../../src/block-index/tombstone-records.ts";
import { type Decision, DROP_CAUSES, type NewJob, NOTES } from "../../src/compaction/decision.ts";
import { claimOf, type JobClaim } from "../../src/compaction/job-table.ts";
import { LEFT_OUT_PROBLEMS } from "../../src/compaction/left-out-blocks.ts";
import { encodeClaimBucket, encodeNoteOrphans, STATE_VERSION } from "../../src/state/command-codec.ts";
import type { CommandResult } from "../../src/state/metastore-state.ts";
import { block, dataset, START_MS, ulidAt } from "../support/blocks.ts";
import { DeletingState } from "../support/deleting-state.ts";
import { mergedBlocks } from "../support/merged-blocks.ts";
import { dropsOf } from "../support/planned-commands.ts";

const lines: string[] = [];

class Recorder extends DeletingState {
  override apply(command: Uint8Array): CommandResult {
    const result = super.apply(command);
    lines.push(`${this.state.digest()} ${Buffer.from(command).toString("base64")}\n`);
    this.nowMs += 1_000;
    return result;
  }
}

const random = seededRandom(1);
const run = new Recorder();
const { compaction } = run.state;
const decide = (...decisions: Decision[]) => run.record(decisions);
const lease = () => ({ worker: "w", endsMs: run.nowMs + 15_000 });
const claimOn = ({ id }: BlockMeta): JobClaim => claimOf(compaction.jobs.ofBlock(id)!);

function blockOf(level: number, timeMs = START_MS): BlockMeta {
  const datasets = [dataset({ minTimeMs: timeMs, maxTimeMs: timeMs })];
  return block(ulidAt(timeMs, random), {
    kind: kindOfLevel(level),
    tenant: level > 0 ? "acme" : "",
    datasets,
  });
}

function start(work: NewJob["work"], blocks: readonly { id: string }[], outputLevel = 0): void {
  decide({
    type: "add-job",
    work,
    blocks: blocks.map(({ id }) => id),
    targetKind: targetKindOfLevel(outputLevel),
    lease: lease(),
  });
}

function complete(source: BlockMeta, ...outputs: BlockMeta[]): void {
  decide({ type: "complete-job", claim: claimOn(source), outputs });
}

function rollUp(level: number, timeMs: number): void {
  const newest = (): JobClaim => claimOf([...compaction.jobs.all()].at(-1)!);
  decide({ type: "add-rollup-job", tenant: "acme", period: rollupPeriodOf(kindOfLevel(level), timeMs)! });
  decide({ type: "lease-job", claim: newest(), lease: lease() });
  decide({ type: "complete-job", claim: newest(), outputs: [blockOf(level, timeMs)] });
}

run.clockOffsetMs = run.nowMs;
run.nowMs = 0;
run.apply(encodeClaimBucket({ ownerId: "ab".repeat(16), takesOver: false }, run.envelope));

// A merge is renewed, fails, is reported too late, and succeeds.
const [first, second] = [blockOf(0), blockOf(0, START_MS + 1)];
run.register(first, second);
start("merge", [first, second]);
const claim = claimOn(first);
decide({ type: "lease-job", claim, lease: lease() });
decide({ type: "release-job", claim, failures: 1, backoff: { count: 1, untilMs: 9, reason: "it failed" } });
decide({ type: "lease-job", claim, lease: lease() }, { type: "complete-job", claim, outputs: [] });
complete(first, ...mergedBlocks([first, second], random));

// One source is revived once the lease for its removal has ended, and the other is removed.
start("removal", [first, second]);
run.revive(first);
run.nowMs += 60_000;
run.revive(first);
start("removal", [second]);
complete(second);
decide({ type: "lower-watermarks", toMs: START_MS });
for (const note of NOTES) decide({ type: "note-block", block: first.id, note, reason: "a bad crc" });

// A day loses blocks for every cause.
const kept = blockOf(3);
const lost = DROP_CAUSES.map((cause) => ({ cause, meta: blockOf(3) }));
run.register(kept, ...lost.map(({ meta }) => meta));
for (const { cause, meta } of lost) decide(...dropsOf([meta], cause));

// A rebuild holds up retention, forgets a block, and discards objects for every cause.
const [missing, shared] = [blockOf(3), blockOf(0)];
run.register(missing, shared);
decide({ type: "request-rebuild" }, ...dropsOf([kept], "expired"));
decide({ type: "forget-block", block: missing.id });
for (const problem of LEFT_OUT_PROBLEMS)
  decide({ type: "leave-out", block: { ...blockOf(1), problem, reason: "a bad crc" } });
for (const cause of TOMBSTONE_CAUSES)
  decide({
    type: "discard-object",
    ref: cause === "partial" ? shared : blockOf(1),
    cause,
    replacements: [kept.id],
  });
decide({ type: "finish-rebuild", requestCount: 1, lastToken: START_MS, hasLeftovers: true });
start("merge", [shared]);
complete(shared, ...mergedBlocks([shared], random));

// A longer rollup replaces a shorter one, and leaves for each kind of change.
const earlyMs = START_MS - DAY_MS;
const [early, late] = [blockOf(3, earlyMs), blockOf(3, earlyMs)];
run.register(early);
rollUp(8, earlyMs);
rollUp(10, earlyMs);
const [rollup] = compaction.rollups.blocks().map((id) => run.state.index.get(id)!);
run.register(late);
decide(
  { type: "request-rebuild" },
  { type: "restore-rollup", rollup: rollup!, sourceCount: 2 },
  { type: "finish-rebuild", requestCount: 1, lastToken: 0, hasLeftovers: false },
);
decide(...dropsOf([rollup!], "unwanted"));
rollUp(10, earlyMs);
decide(...dropsOf([late], "expired"));
rollUp(10, earlyMs);
start("merge", [early], 5);
complete(early, blockOf(5, earlyMs));
rollUp(10, earlyMs);

// An orphan is noted, and discarded.
const sweep = { objects: [blockOf(0)], isLast: true, graceMs: 1_000 };
for (let n = 0; n < 2; n++) run.apply(encodeNoteOrphans({ ...sweep, sweepStartMs: run.nowMs }, run.envelope));

// A deletion overtakes a past-day job while the clock is ahead, and is split after the correction.
start("merge", [kept], 5);
run.clockOffsetMs += DAY_MS;
run.delete({ matchers: [{ name: "pod", operator: "=", value: "a" }] });
complete(kept, blockOf(5));
decide({ type: "cancel-job", claim: claimOn(kept) });
start("rewrite", [kept]);
run.clockOffsetMs -= DAY_MS;
run.register(blockOf(0, run.now.wallMs));
run.nowMs += 3_600_000;
run.register(blockOf(0, run.now.wallMs));

// A deletion is restored from its record. It ends when all objects have been removed.
run.delete({ tenant: "other", endMs: START_MS, restored: { number: 7, requestedMs: START_MS, replaces: 0 } });
start("removal", [...compaction.tombstones.all()]);
complete(sweep.objects[0]!);
run.nowMs += DAY_MS;
decide({ type: "end-deletion", number: 7 });

// After a takeover, an ended deletion is restored. It resumes for a block that has missed it.
run.apply(encodeClaimBucket({ ownerId: "cd".repeat(16), takesOver: true }, run.envelope));
const ended = { number: 8, requestedMs: START_MS, replaces: 0, goneMs: START_MS, endedMs: START_MS };
run.delete({ endMs: earlyMs, restored: ended });
run.revive(blockOf(1, earlyMs - 1));

writeFileSync(new URL(`recorded-log-${STATE_VERSION}.txt`, import.meta.url), lines.join(""));
