import type { SourceEdit } from "../../services/metastore/test/simulation/source-edit.ts";

/**
 * A bug that is deliberately introduced to prove that the simulation detects it. Each bug consists
 * of a few small edits, usually to production code.
 */
export interface PlantedBug {
  readonly name: string;
  readonly edits: readonly SourceEdit[];
}

const COMPACTION = "services/metastore/src/compaction";
const DELETIONS = "services/metastore/src/deletions";
const ORPHANS = "services/metastore/src/compaction/orphans";
const BLOCK_INDEX = "services/metastore/src/block-index";

const bug = (name: string, file: string, find: string, replace: string): PlantedBug => ({
  name,
  edits: [{ file, find, replace }],
});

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
    "tombstones forgotten after the removal",
    `${COMPACTION}/compaction.ts`,
    "this.tombstones.forgetRemoved(nowMs - REMEMBERED_MS);",
    "this.tombstones.forgetRemoved(nowMs);",
  ),
  bug(
    "old blocks registered without a lookup",
    "services/metastore/src/leader/proposals/block-registry.ts",
    "const TRUSTED_AGE_MS = 60 * 60 * 1_000;",
    "const TRUSTED_AGE_MS = 600 * 60 * 1_000;",
  ),
  bug(
    "age for lookups by the node's clock only",
    "services/metastore/src/leader/proposals/block-registry.ts",
    "Math.max(now.wallMs, now.logMs)",
    "now.wallMs",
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
    "for (const output of valid) this.addBlock(output, 0);",
    "",
  ),
  bug(
    "an output of a job not registered",
    `${COMPACTION}/compaction.ts`,
    "for (const output of valid) this.addBlock(output, 0);",
    "for (const output of valid.slice(0, 2)) this.addBlock(output, 0);",
  ),
  bug(
    "jobs in order of queue creation",
    `${COMPACTION}/waiting-blocks.ts`,
    "return ready.sort((a, b) => a.level - b.level || (a.blocks[0]!.id < b.blocks[0]!.id ? -1 : 1));",
    "return ready;",
  ),
  bug(
    "queues in order of registration",
    `${COMPACTION}/waiting-blocks.ts`,
    "    const position = positionOf(queue, block.id);\n    invariant(queue[position]?.id !== block.id, `block ${block.id} waits twice`);\n    queue.splice(position, 0, block);",
    "    queue.push(block);",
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
    "tombstones marked as removed after a failed removal",
    `${COMPACTION}/compaction.ts`,
    "for (const id of job.blocks) this.tombstones.release(id);",
    "for (const id of job.blocks) this.tombstones.noteRemoved(id, 1);",
  ),
  bug(
    "tombstones stay taken after a failed removal",
    `${COMPACTION}/compaction.ts`,
    "for (const id of job.blocks) this.tombstones.release(id);",
    "",
  ),
  bug(
    "quarantined block waits again",
    `${COMPACTION}/compaction.ts`,
    "if (block && !this.notes.isQuarantined(id)) this.waiting.add(placeOf(block));",
    "if (block) this.waiting.add(placeOf(block));",
  ),
  bug(
    "sound sources of a failed job forgotten",
    `${COMPACTION}/compaction.ts`,
    "if (block && !this.notes.isQuarantined(id)) this.waiting.add(placeOf(block));",
    "if (block && fits(block.id)) this.waiting.add(placeOf(block));\n      function fits(other: string): boolean { return other < job.blocks[1]!; }",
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
    "late data not deleted",
    `${DELETIONS}/deletions.ts`,
    "    if (!scope) return;\n",
    "    if (!scope || partition.deletionsApplied(row) === 0) return;\n",
  ),
  bug(
    "late data does not reopen a deletion",
    `${DELETIONS}/deletions.ts`,
    "    for (const { number } of scope.deletions) this.#reopen(number);\n",
    "",
  ),
  {
    name: "queries show deleted late data",
    edits: [
      {
        file: "services/metastore/src/state/metadata-query.ts",
        find: "const scope = isDeletable && times ? datasetScope(scopes, at, kind, times) : undefined;",
        replace:
          "const scope = isDeletable && times && partition.deletionsApplied(row) > 0 ? datasetScope(scopes, at, kind, times) : undefined;",
      },
    ],
  },
  bug(
    "output of an old job treated as clean",
    `${COMPACTION}/compaction.ts`,
    "for (const output of valid) this.addBlock(output, 0);",
    "const origin = { sources: [], outputCount: 0, deletionsApplied: this.#deletions.table.lastNumber };\n    for (const output of valid) this.addBlock({ ...output, origin }, 0);",
  ),
  bug(
    "reassigned job keeps its old deletions",
    "services/metastore/src/leader/job-broker.ts",
    "deletions: deletions.ofBlocks(job.blocks, job.deletionsUpTo),",
    "deletions: deletions.ofBlocks(job.blocks, job.number === job.token - 1 ? job.deletionsUpTo : 0),",
  ),
  bug(
    "only the first matcher of a deletion applied",
    "libs/deletions/src/data-deletion.ts",
    "return matchers.every((matcher) => matcher.matches(labelValue(labels, matcher.name)));",
    "return matchers.slice(0, 1).every((matcher) => matcher.matches(labelValue(labels, matcher.name)));",
  ),
  bug(
    "deletion covers data before its start",
    "libs/deletions/src/deleted-spans.ts",
    "return low > first && timeMs < this.#ends[low - 1]! ? low - 1 : -1;",
    "return timeMs < (this.#ends[Math.max(first, low - 1)] ?? 0) ? Math.max(first, low - 1) : -1;",
  ),
  bug(
    "partly deleted block removed",
    `${DELETIONS}/deletion-scopes.ts`,
    "touching.some((scope) => scope.isWhole && isInside(times!, scope.deletion));",
    "touching.some((scope) => scope.isWhole);",
  ),
  bug(
    "partly deleted dataset hidden",
    `${DELETIONS}/visible-data.ts`,
    "    if (!isInside(times, deletion)) continue;\n",
    "",
  ),
  bug(
    "matcher on an unindexed label covers everything",
    `${DELETIONS}/deletion-scopes.ts`,
    'if (!known.includes(matcher.name)) verdict = "some";',
    "if (!known.includes(matcher.name)) continue;",
  ),
  bug(
    "blocks of the highest level not rewritten",
    `${COMPACTION}/rewrites.ts`,
    "if (isDue(block, view) && !busy.has(block.place.id)) due.push(block.place);",
    "if (isDue(block, view) && !busy.has(block.place.id) && block.place.level < 3) due.push(block.place);",
  ),
  bug(
    "block rewritten by two jobs",
    `${COMPACTION}/rewrites.ts`,
    "if (isDue(block, view) && !busy.has(block.place.id)) due.push(block.place);",
    "if (isDue(block, view) && (block.place.level === 3 || !busy.has(block.place.id))) due.push(block.place);",
  ),
  bug(
    "deletion done before the objects are gone",
    `${DELETIONS}/deletions.ts`,
    "return tombstones.hasPresentOf(tenant, clearedMs) ? deletion : { ...deletion, goneMs: nowMs };",
    "return { ...deletion, goneMs: nowMs };",
  ),
  bug(
    "restored deletion affects no blocks",
    "services/metastore/src/state/snapshot-codec.ts",
    "    this.#deletions.finishRestore();\n",
    "",
  ),
  bug(
    "restored job has no deletions",
    `${COMPACTION}/compaction-codec.ts`,
    "const deletionsUpTo = isPlain ? 0 : bytes.integer();",
    "const deletionsUpTo = isPlain ? 0 : bytes.integer() * 0;",
  ),
  bug(
    "output id independent of applied deletions",
    "libs/block/src/merge/merged-block-id.ts",
    "const applied = deletionsApplied > 0 ? [deletionsApplied] : [];",
    "const applied = deletionsApplied > 0 ? [] : [];",
  ),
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
    "    this.orphans.forget(block.id);\n",
    "",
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
    "sums assigned to a worker that cannot sum",
    `${COMPACTION}/job-scheduler.ts`,
    "if (sumsRows) holdWaiting(isTierJob);",
    "holdWaiting(isTierJob);",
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
    "sums!.sumByTime(distinct, tier.resolutionMs)",
    "sums!.sumByTime(distinct.slice(distinct.length > 3 ? 1 : 0), tier.resolutionMs)",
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
    "const outputLevel = type === JOB.tierCompaction ? bytes.integer() : 0;",
    "const outputLevel = type === JOB.tierCompaction ? bytes.integer() * 0 : 0;",
  ),
  bug(
    "age of lone blocks by the node's clock",
    `${COMPACTION}/waiting-blocks.ts`,
    "const isLone = view.loneAgeMs > 0 && ageMs >= view.loneAgeMs;",
    "const isLone = view.loneAgeMs > 0 && Date.now() - ulidTimeMs(first.id) >= view.loneAgeMs;",
  ),
  bug(
    "lone blocks merged too early",
    `${COMPACTION}/waiting-blocks.ts`,
    "const isLone = view.loneAgeMs > 0 && ageMs >= view.loneAgeMs;",
    "const isLone = ageMs >= level.maxAgeMs;",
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
