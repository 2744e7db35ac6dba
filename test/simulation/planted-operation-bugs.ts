import { COMPACTION, DELETIONS, LEADER, type PlantedBug, bug } from "./bug.ts";

const RECOVERY = "services/metastore/src/recovery";
const REBUILD = `${RECOVERY}/rebuild`;

/** These bugs show only after a restore, with a wrong clock, or with a mistyped period. */
export const OPERATION_BUGS: readonly PlantedBug[] = [
  bug(
    "restore: compacted blocks stay out of the index",
    `${COMPACTION}/compaction.ts`,
    "if (!isRestored)",
    "if (true)",
  ),
  bug(
    "restore: sources removed without their replacements",
    `services/compaction-worker/src/run/run-object-removal.ts`,
    "if (faults.length > 0) return",
    "if (false) return",
  ),
  bug(
    "removal: only the size of a replacement is checked",
    "libs/block/src/verify-block.ts",
    "await check().catch(check);",
    "await reader.read(block.sizeBytes - 1, 1, signal);",
  ),
  bug(
    "removal: only the metadata of a replacement is checked",
    "libs/block/src/verify-block.ts",
    "actual !== crc",
    "false",
  ),
  bug(
    "repair: a segment comes back for all its tenants",
    `${REBUILD}/rebuild-index.ts`,
    "tenants?.includes(tenant) ?? true",
    "true",
  ),
  bug("rebuild: valid rollups are dropped", `${REBUILD}/finish-index.ts`, "!context.hasUnreadable", "false"),
  bug(
    "rebuild: outdated rollups are kept",
    `${REBUILD}/restore-rollups.ts`,
    "digestOfPeriod(digests, period) !== rollup.sourceDigest",
    "false",
  ),
  bug(
    "rebuild: expired blocks come back",
    `${REBUILD}/finish-index.ts`,
    "while (found.length > 0)",
    "while (false)",
  ),
  bug(
    "rebuild: a typo or a wrong clock expires blocks",
    `${LEADER}/retention/cutoffs.ts`,
    "periodMs: Math.min(cutoffMs, ",
    "periodMs: Math.max(cutoffMs, ",
  ),
  bug(
    "restore: a second merge reuses the ID of the first",
    "libs/block/src/merge/output-identity.ts",
    'token ?? ""',
    '""',
  ),
  bug(
    "restore: a lineage has only the direct sources",
    "libs/block/src/merge/output-identity.ts",
    "origin?.lineage;",
    "undefined;",
  ),
  bug(
    "restore: ended deletions are not resumed",
    `${COMPACTION}/compaction.ts`,
    "isRestored && this.#deletions",
    "false && this.#deletions",
  ),
  bug(
    "gap: an index that was complete once stays so for the term",
    `${RECOVERY}/completeness.ts`,
    "this.leaseLeftMs > 0 &&",
    "this.#lease?.from.term === term() &&",
  ),
  bug(
    "gap: a follower's lease starts anew when it asks",
    `${RECOVERY}/catch-up/catch-up.ts`,
    "completeness.noteComplete(from, leaseLeftMs);",
    "completeness.noteComplete(from, 20_000);",
  ),
  bug(
    "gap: queries only warn, however much they lack",
    `${RECOVERY}/completeness.ts`,
    "return gap.endMs - gap.startMs > TOLERATED_MS &&",
    "return false &&",
  ),
  bug(
    "gap: a merged block has only the profiles of its last moment",
    `${RECOVERY}/completeness.ts`,
    'kind.type === "segment" ? timeMs : 0',
    "timeMs",
  ),
  bug(
    "gap: closed when the newest blocks are registered",
    `${REBUILD}/rebuild-index.ts`,
    "!isRecent(block)",
    "false",
  ),
  bug(
    "clock: log time follows a clock that is ahead",
    `${LEADER}/proposals/command-proposer.ts`,
    "logMs: monotonicMs + this.#base.offsetMs,",
    "logMs: Math.max(appliedMs, wallMs),",
  ),
  bug(
    "clock: cutoffs follow every jump",
    `${LEADER}/retention/advance-cutoffs.ts`,
    "wantedMs <= cutoffMs + MAX_JUMP_MS",
    "true",
  ),
  bug(
    "size: a flood pushes out old data at once",
    `${LEADER}/retention/advance-cutoffs.ts`,
    "isFlood || limitBytes <",
    "limitBytes <",
  ),
  bug(
    "size: a typo applies at once",
    `${LEADER}/retention/advance-cutoffs.ts`,
    "limitBytes < acceptedBytes",
    "false",
  ),
  bug(
    "size: the last day is removed",
    `${LEADER}/retention/advance-cutoffs.ts`,
    "nowMs - DAY_MS - MAX_JUMP_MS",
    "nowMs",
  ),
  bug(
    "clock: a deletion ends a minute early",
    `${DELETIONS}/deletions.ts`,
    "endOfRequest(request, this.#index, now.wallMs)",
    "endOfRequest(request, this.#index, now.wallMs - 60_000)",
  ),
  bug(
    "clock: a deletion swallows later profiles",
    `${DELETIONS}/deletions.ts`,
    "if (!ranges) continue;",
    "continue;",
  ),
  bug(
    "clock: watermarks stay in the future",
    `${COMPACTION}/compaction.ts`,
    "this.tombstones.watermarks.lower(decision.toMs);",
    "",
  ),
];
