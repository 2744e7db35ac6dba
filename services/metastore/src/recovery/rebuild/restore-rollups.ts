/**
 * A rebuild first gives a tombstone to each rollup that the index doesn't know, or whose period it
 * changes. Once all blocks are registered, it takes back the rollups whose periods turn out to have
 * the very profiles from which they were built. `content-digest.ts` says how we can tell.
 */
import { digestOfPeriod, ROLLUP_KINDS, rollupPeriodOf } from "@hearth/block";
import { mapAhead, type Stepwise } from "@hearth/runtime";
import type { BlockRef } from "../../block-index/block-ref.ts";
import { tombstonesIn } from "../../block-index/tombstone-records.ts";
import { CONCURRENT_META_READS } from "../../bucket/read-block.ts";
import { rollupSources } from "../../compaction/rollups.ts";
import type { RebuildContext } from "./rebuild-context.ts";

/** Each takes a command of its own, since applying it visits all datasets of its period. */
const CONCURRENT_ROLLUPS = 16;

export async function restoreRollups(context: RebuildContext): Promise<void> {
  const candidates = await context.compute(unwantedRollups(context));
  // The longest come first, because they make the shorter ones needless.
  for (const { storedLevel } of ROLLUP_KINDS.toReversed()) {
    const ofKind = candidates.filter(({ kind }) => kind.storedLevel === storedLevel);
    await Array.fromAsync(mapAhead(ofKind, CONCURRENT_ROLLUPS, (rollup) => restoreIfValid(context, rollup)));
  }
}

function* unwantedRollups(context: RebuildContext): Stepwise<BlockRef[]> {
  const found: BlockRef[] = [];
  for (const record of Array.from(context.deps.state().compaction.tombstones.presentRecords())) {
    yield;
    if (record.kind.type === "rollup" && record.cause === "unwanted") found.push(...tombstonesIn([record]));
  }
  return found;
}

async function restoreIfValid(context: RebuildContext, block: BlockRef): Promise<void> {
  const { compaction, index } = context.deps.state();
  const outcome = await context.read(block);
  context.release(block);
  if (outcome.type !== "read") return;
  const { meta: rollup } = outcome;
  const period = rollupPeriodOf(rollup.kind, rollup.minTimeMs);
  if (!period || rollup.sourceDigest === undefined || compaction.rollups.isServed(block.tenant, period))
    return;
  const sources = [...rollupSources(index, block.tenant, period)];
  if (sources.length === 0 || !sources.every((source) => compaction.canRollUp(source))) return;
  const digests = await Array.fromAsync(
    mapAhead(sources, CONCURRENT_META_READS, (one) => context.digestOf(one)),
  );
  const isKnown = digests.every((digest) => digest !== undefined);
  if (!isKnown || digestOfPeriod(digests, period) !== rollup.sourceDigest) return;
  context.expectSameTerm();
  const decision = { type: "restore-rollup", rollup, sourceCount: sources.length } as const;
  if ((await context.deps.proposer.record([decision], context.signal)).skipped.length > 0) return;
  if (!context.foundRollups.has(block.id)) return;
  context.report.discarded--;
  context.report.added++;
}
