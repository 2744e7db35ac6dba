import type { SourceEdit } from "../../libs/raft-node/test/simulation/source-edit.ts";
import { BLOCK_INDEX, bug, COMPACTION, ORPHANS, type PlantedBug } from "./bug.ts";
import { DELETION_BUGS } from "./planted-deletion-bugs.ts";
import { WATERMARK_BUGS } from "./planted-watermark-bugs.ts";

export const PLANTED_BUGS: readonly PlantedBug[] = [
  bug(
    "tombstone delay by the node's clock",
    `${COMPACTION}/job-scheduler.ts`,
    "this.#state.tombstones.take(settings.removalBatch, nowMs - settings.tombstoneDelayMs)",
    "this.#state.tombstones.take(settings.removalBatch, Date.now() - settings.tombstoneDelayMs)",
  ),
  bug(
    "tombstone without a delay",
    `${COMPACTION}/job-scheduler.ts`,
    "this.#state.tombstones.take(settings.removalBatch, nowMs - settings.tombstoneDelayMs)",
    "this.#state.tombstones.take(settings.removalBatch, nowMs)",
  ),
  bug(
    "outdated tokens accepted",
    `${COMPACTION}/compaction.ts`,
    "return job?.token === token && job.worker === worker ? job : undefined;",
    "return job !== undefined && job.token >= token ? job : undefined;",
  ),
  bug(
    "tombstones with future ids forgotten",
    `${BLOCK_INDEX}/tombstones.ts`,
    "      if (ulidTimeMs(tombstone.id) > beforeMs) continue;\n",
    "",
  ),
  bug(
    "registration ignores tombstones",
    `${COMPACTION}/compaction.ts`,
    "if (tombstone) return tombstone.isOrphan ? GIVEN_UP : undefined;",
    "",
  ),
  bug(
    "sources of a finished job stay registered",
    `${COMPACTION}/compaction.ts`,
    "for (const source of sources) this.#bury(placeOf(source), nowMs);",
    "for (const source of sources) this.notes.delete(source.id);",
  ),
  bug(
    "sources removed without registering outputs",
    `${COMPACTION}/compaction.ts`,
    "for (const output of valid) this.#register(output, 0);",
    "",
  ),
  bug(
    "an output of a job not registered",
    `${COMPACTION}/compaction.ts`,
    "for (const output of valid) this.#register(output, 0);",
    "for (const output of valid.slice(0, 2)) this.#register(output, 0);",
  ),
  bug(
    "jobs in order of queue creation",
    `${COMPACTION}/waiting-blocks.ts`,
    "for (const job of this.#ready.items) if (job.dueMs <= view.nowMs) yield job;",
    "for (const { next } of [...this.#queues.values()]) if (next && next.dueMs <= view.nowMs) yield next;",
  ),
  bug(
    "queues in order of registration",
    `${COMPACTION}/waiting-blocks.ts`,
    "    const position = positionOf(blocks, block.id);\n    invariant(blocks[position]?.id !== block.id, `block ${block.id} waits twice`);\n    blocks.splice(position, 0, block);",
    "    blocks.push(block);",
  ),
  bug(
    "queue not planned again after a registration",
    `${COMPACTION}/waiting-blocks.ts`,
    "blocks.splice(position, 0, block);\n    this.#changed.add(queue);",
    "blocks.splice(position, 0, block);\n    if (!queue.next) this.#changed.add(queue);",
  ),
  bug(
    "leases never end",
    `${COMPACTION}/compaction.ts`,
    'if (job.worker !== "" && job.leaseEndsMs < nowMs)',
    'if (job.worker !== "" && job.leaseEndsMs === -nowMs)',
  ),
  bug(
    "jobs deleted instead of renewed",
    `${COMPACTION}/compaction.ts`,
    "if (job) this.jobs.set({ ...job, leaseEndsMs: nowMs + settings.leaseMs });\n      else revoked.push(claim);",
    "if (job) this.jobs.delete(job.number);",
  ),
  {
    name: "a merge drops a row, and rows are not counted",
    edits: [
      {
        file: `${COMPACTION}/check-outputs.ts`,
        find: "if (before !== after + repeatedRows + deleted + summedRows) {",
        replace: "if (before < after) {",
      },
      {
        file: "services/compaction-worker/src/run/check-outputs.ts",
        find: "if (rowsIn === rowsOut + repeatedRows + deleted + summedRows) return undefined;",
        replace: "if (rowsIn >= rowsOut) return undefined;",
      },
      {
        file: "test/pipeline/merge.ts",
        find: "const distinct = [...new Set(left)].toSorted((a, b) => a - b);",
        replace:
          "const distinct = [...new Set(left)].toSorted((a, b) => a - b).slice(left.length > 9 ? 1 : 0);",
      },
    ],
  },
  bug(
    "job set aside forever",
    `${COMPACTION}/job-scheduler.ts`,
    "(setback?.untilMs ?? 0) <= nowMs",
    "!setback?.count",
  ),
  bug(
    "job quarantined instead of set aside",
    `${COMPACTION}/compaction.ts`,
    'outcome.failureClass !== "bad_input"',
    'outcome.failureClass === "transient"',
  ),
  bug(
    "quarantined block waits again",
    `${COMPACTION}/compaction.ts`,
    "if (block && !this.notes.isQuarantined(id)) this.waiting.add(block);",
    "if (block) this.waiting.add(block);",
  ),
  bug(
    "sound sources of a failed job forgotten",
    `${COMPACTION}/compaction.ts`,
    "if (block && !this.notes.isQuarantined(id)) this.waiting.add(block);",
    "if (block && fits(block.id)) this.waiting.add(block);\n      function fits(other: string): boolean { return other < job.blocks[1]!; }",
  ),
  bug(
    "one faulty source quarantines all",
    `${COMPACTION}/compaction.ts`,
    "const fault = reasons.get(id);",
    "const fault = [...reasons.values()][0];",
  ),
  bug(
    "sources of a restored job wait",
    `${COMPACTION}/compaction.ts`,
    'if (job.type === "compaction") for (const id of job.blocks) this.#stopWaiting(id);',
    "",
  ),
  bug(
    "quarantined blocks wait after a restore",
    `${COMPACTION}/compaction.ts`,
    'if (note.type === "quarantined") this.#stopWaiting(id);',
    "",
  ),
  bug(
    "taken tombstones free after a restore",
    `${COMPACTION}/compaction-codec.ts`,
    "const isTaken = (flags & TOMBSTONE.isTaken) !== 0;",
    "const isTaken = false;",
  ),
  bug(
    "last number restored wrongly",
    "services/metastore/src/state/snapshot-codec.ts",
    "this.#compaction.restoreLastNumber(bytes.integer());",
    "this.#compaction.restoreLastNumber(bytes.integer() - 1);",
  ),
  bug(
    "output id independent of the content",
    "libs/block/src/merge/merged-block-id.ts",
    "...sections.map(({ kind, sizeBytes, crc }) => [kind, sizeBytes, crc]),",
    "...sections.map(({ kind }) => [kind]),",
  ),
  bug(
    "worker reports before its outputs are stored",
    "test/pipeline/job-steps.ts",
    "    if (stored === IN_DOUBT) return STORAGE;",
    "",
  ),
  bug(
    "worker forgets unreported results",
    "services/compaction-worker/src/jobs/held-jobs.ts",
    'jobs.set(claim.job, { ...job, stage: { type: "ended", outcome, sizeBytes } });',
    "jobs.delete(claim.job);",
  ),
  bug(
    "dead letters removed after a refusal",
    "services/metastore/src/leader/dead-letters/recover-dead-letters.ts",
    "return refusal === undefined || refusal === OBJECT_GONE || refusal === GIVEN_UP;",
    "return refusal !== OBJECT_GONE;",
  ),
  bug(
    "query skips blocks that left the index after its start",
    "services/metastore/src/state/metadata-query.ts",
    "      yield;\n",
    "      yield;\n      if (partition.rowOf(partition.idOf(row)) === undefined) continue;\n",
  ),
  ...DELETION_BUGS,
  ...WATERMARK_BUGS,
  bug(
    "grace period by the node's clock",
    `${ORPHANS}/orphan-watch.ts`,
    "sweepStartMs - found.firstMs >= graceMs",
    "Date.now() - found.firstMs >= graceMs",
  ),
  bug(
    "grace period by the time in the id",
    `${ORPHANS}/orphan-watch.ts`,
    "sweepStartMs - found.firstMs >= graceMs",
    "sweepStartMs - ulidTimeMs(found.id) >= graceMs",
  ),
  bug(
    "candidate removed when noted again",
    `${ORPHANS}/orphan-watch.ts`,
    "sweepStartMs - found.firstMs >= graceMs",
    "sweepStartMs >= found.firstMs",
  ),
  bug(
    "registered block stays a candidate",
    `${COMPACTION}/compaction.ts`,
    "this.orphans.forget(block.id);\n    if (!this.#index.add",
    "if (!this.#index.add",
  ),
  bug(
    "removed orphan stays a candidate",
    `${ORPHANS}/orphan-watch.ts`,
    "        this.forget(object.id);\n        index.remove",
    "        index.remove",
  ),
  bug(
    "candidates forgotten after each sweep",
    `${ORPHANS}/orphan-watch.ts`,
    "if (notes.isLast) this.#forgetUnseen(notes.sweepStartMs);",
    "if (notes.isLast) this.#forgetUnseen(nowMs + 1);",
  ),
  bug(
    "registration of a removed orphan acknowledged",
    `${COMPACTION}/compaction.ts`,
    "return tombstone.isOrphan ? GIVEN_UP : undefined;",
    "return undefined;",
  ),
  bug(
    "removed orphans registered",
    `${COMPACTION}/compaction.ts`,
    "if (tombstone) return tombstone.isOrphan ? GIVEN_UP : undefined;",
    "if (tombstone && !tombstone.isOrphan) return undefined;",
  ),
  bug(
    "orphan flag of tombstones not restored",
    `${COMPACTION}/compaction-codec.ts`,
    "const isOrphan = (flags & TOMBSTONE.isOrphan) !== 0;",
    "const isOrphan = false;",
  ),
  bug(
    "orphan candidates not restored",
    "services/metastore/src/state/snapshot-codec.ts",
    "  yield* frames(FRAME.orphanCandidates, candidates, encodeCandidate);\n",
    "",
  ),
  bug(
    "sweep ignores dead letters",
    "test/pipeline/sweeper.ts",
    'for (const key of letters) found.unknown.delete(parseObjectKey(key)?.id ?? "");',
    "",
  ),
  bug(
    "dead letters of removed orphans retried forever",
    "services/metastore/src/leader/dead-letters/recover-dead-letters.ts",
    "return refusal === undefined || refusal === OBJECT_GONE || refusal === GIVEN_UP;",
    "return refusal === undefined;",
  ),
  bug(
    "block summed twice into the same tier",
    `${COMPACTION}/due-tier-jobs.ts`,
    "cutoff.level > level && dayEndMs",
    "cutoff.level >= level && dayEndMs",
  ),
  bug(
    "days due when they start",
    `${COMPACTION}/due-tier-jobs.ts`,
    "const dayEndMs = (day + 1) * DAY_MS;",
    "const dayEndMs = day * DAY_MS;",
  ),
  bug(
    "day of a block by its oldest data",
    `${COMPACTION}/due-tier-jobs.ts`,
    "partition.maxTimeOf(row)",
    "partition.minTimeOf(row)",
  ),
  bug(
    "blocks in jobs summed",
    `${COMPACTION}/due-tier-jobs.ts`,
    "outputLevel === 0 || busy.has(id) ||",
    "outputLevel === 0 ||",
  ),
  bug(
    "quarantined blocks summed",
    `${COMPACTION}/due-tier-jobs.ts`,
    "busy.has(id) || notes.isQuarantined(id)",
    "busy.has(id)",
  ),
  bug(
    "blocks of the current day gathered",
    "services/metastore/src/leader/tier-planner.ts",
    "const beforeMs = Math.floor(nowMs - settleMs);",
    "const beforeMs = Math.floor(nowMs - settleMs) + DAY_MS;",
  ),
  bug(
    "summary outlasts its blocks",
    `${COMPACTION}/changed-days.ts`,
    "return this.#takeSummaries(key).filter(({ id }) => id !== block.id);",
    "return [];",
  ),
  bug(
    "earlier summary of a day kept",
    `${COMPACTION}/changed-days.ts`,
    "outdated.push(...this.#takeSummaries(key));",
    "",
  ),
  bug(
    "gathered blocks gathered again",
    `${COMPACTION}/gather-days.ts`,
    "level === MAX_LEVEL && sizeBytes",
    "level >= MAX_LEVEL && sizeBytes",
  ),
  bug(
    "due days by the node's clock",
    "services/metastore/src/leader/tier-planner.ts",
    "Math.floor(nowMs - afterMs - settleMs)",
    "Math.floor(Date.now() - afterMs - settleMs)",
  ),
  bug(
    "summed rows treated as missing",
    `${COMPACTION}/check-outputs.ts`,
    "if (before !== after + repeatedRows + deleted + summedRows) {",
    "if (before !== after + repeatedRows + deleted) {",
  ),
  bug(
    "sum omits a row but counts it",
    "test/pipeline/merge.ts",
    "sums.sumByTime(distinct, tier.resolutionMs)",
    "sums.sumByTime(distinct.slice(distinct.length > 3 ? 1 : 0), tier.resolutionMs)",
  ),
  bug(
    "sources of sums stay registered",
    `${COMPACTION}/compaction.ts`,
    "for (const source of sources) this.#bury(placeOf(source), nowMs);",
    "if (job.outputLevel === 0) for (const source of sources) this.#bury(placeOf(source), nowMs);",
  ),
  bug(
    "sum accepted after a deletion",
    `${COMPACTION}/compaction.ts`,
    "if (outputLevel === 0) return false;",
    "if (outputLevel >= 0) return false;",
  ),
  bug(
    "restored job does not sum",
    `${COMPACTION}/compaction-codec.ts`,
    "const outputLevel = bytes.integer();",
    "const outputLevel = bytes.integer() * 0;",
  ),
  bug(
    "age of lone blocks by the node's clock",
    `${COMPACTION}/waiting-blocks.ts`,
    "const loneAgeMs = view.loneAgeMs > 0 ? view.loneAgeMs : Infinity;",
    "const loneAgeMs = view.loneAgeMs > 0 ? view.loneAgeMs + view.nowMs - Date.now() : Infinity;",
  ),
  bug(
    "lone blocks merged too early",
    `${COMPACTION}/waiting-blocks.ts`,
    "const loneAgeMs = view.loneAgeMs > 0 ? view.loneAgeMs : Infinity;",
    "const loneAgeMs = level.maxAgeMs;",
  ),
  {
    name: "time goes back after a change of leader",
    edits: [
      {
        file: "services/metastore/src/state/metastore-state.ts",
        find: "if (stampNanos > this.#lastStampNanos) this.#lastStampNanos = stampNanos;",
        replace: "this.#lastStampNanos = stampNanos;",
      },
      {
        file: "services/metastore/src/leader/proposals/leader-clock.ts",
        find: "return { stampNanos: input.wallNanos > earliest ? input.wallNanos : earliest, isClamped: false };",
        replace: "return { stampNanos: input.wallNanos, isClamped: false };",
      },
    ],
  },
];

/** Returns the source edits that plant the named bug, or undefined if no bug has that name. */
export function editsOf(name: string): readonly SourceEdit[] | undefined {
  return PLANTED_BUGS.find((candidate) => candidate.name === name)?.edits;
}
