import { bug, COMPACTION, DELETIONS, type PlantedBug, PLANNING } from "./bug.ts";

/** These bugs break the deletion of profiles on request. */
export const DELETION_BUGS: readonly PlantedBug[] = [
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
        find: "const scope = isDeletable && times ? datasetScope(scopes, at, descriptor, times) : undefined;",
        replace:
          "const scope = isDeletable && times && partition.deletionsApplied(row) > 0 ? datasetScope(scopes, at, descriptor, times) : undefined;",
      },
    ],
  },
  bug(
    "output of an old job treated as clean",
    `${COMPACTION}/compaction.ts`,
    "for (const output of outputs) this.#register(output, 0);",
    "const origin = { sources: [], outputCount: 0, deletionsApplied: this.#deletions.table.lastNumber };\n    for (const output of outputs) this.#register({ ...output, origin }, 0);",
  ),
  bug(
    "reassigned job keeps its old deletions",
    "services/metastore/src/leader/job-broker.ts",
    "deletions: deletions.ofBlocks(job.blocks, job.deletionsUpTo)",
    "deletions: deletions.ofBlocks(job.blocks, job.number === job.token - 1 ? job.deletionsUpTo : 0)",
  ),
  bug(
    "only the first matcher of a deletion applied",
    "libs/block/src/deletions/data-deletion.ts",
    "return matchers.every((matcher) => matcher.matches(labelValue(labels, matcher.name)));",
    "return matchers.slice(0, 1).every((matcher) => matcher.matches(labelValue(labels, matcher.name)));",
  ),
  bug(
    "deletion covers data before its start",
    "libs/block/src/deletions/deleted-ranges.ts",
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
    `${DELETIONS}/deleted-data.ts`,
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
    `${PLANNING}/rewrites.ts`,
    "if (isDue(block, view) && !view.jobs.ofBlock(block.ref.id)) due.push(block.ref);",
    "if (isDue(block, view) && !view.jobs.ofBlock(block.ref.id) && block.ref.kind.storedLevel < 3) due.push(block.ref);",
  ),
  bug(
    "block rewritten by two jobs",
    `${PLANNING}/rewrites.ts`,
    "if (isDue(block, view) && !view.jobs.ofBlock(block.ref.id)) due.push(block.ref);",
    "if (isDue(block, view) && (block.ref.kind.storedLevel === 3 || !view.jobs.ofBlock(block.ref.id))) due.push(block.ref);",
  ),
  bug(
    "deletion done before the objects are gone",
    `${DELETIONS}/deletions.ts`,
    "if (tombstones.hasPresentOf(tenant, stageLogMs)) return deletion;",
    "",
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
    "const deletionsUpTo = bytes.integer();",
    "const deletionsUpTo = bytes.integer() * 0;",
  ),
];
