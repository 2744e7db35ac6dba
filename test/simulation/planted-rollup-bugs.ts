import { bug } from "./bug.ts";

const STATE = "services/metastore/src/compaction/compaction.ts";

export const ROLLUP_BUGS = [
  bug("rollup outlasts a late profile", STATE, "maxTimeMs } of block.datasets)", "maxTimeMs } of [])"),
  bug("rollup outlasts a deletion", STATE, "deletions.includes(number)", "false"),
  bug("rollup outlasts summing", STATE, "if (isSum || ", "if ("),
  bug("rollup job outlasts a change", STATE, "this.#cancel(this.jobs.get(id)!);", "continue;"),
  bug("rollup built from deleted rows", STATE, " && !this.#deletions.affected.has(id)", ""),
  bug("shorter rollups kept", STATE, "this.#dropRollups(tenant, period, now, period.kind.periodMs);", ""),
  bug(
    "rollup hides a block that it serves only in part",
    "services/metastore/src/state/metadata-query.ts",
    "startMs <= untilMs && ",
    "",
  ),
];
