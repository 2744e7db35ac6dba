import { type Clock, type Random, mapAhead } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { type ObjectStore, blockObjectKey } from "@hearth/object-store";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { BlockRef } from "../block-index/block-ref.ts";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import type { Decision } from "../compaction/decision.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import { type ReadOutcome, readBlock, readBlockAfresh } from "../bucket/read-block.ts";

export interface HealingDeps {
  readonly objectStore: Pick<ObjectStore, "getRange" | "head">;
  readonly proposer: Pick<CommandProposer, "record">;
  readonly state: () => MetastoreState;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** How many quarantined blocks and rollups one round reads. It starts at a random one. */
const READS = { quarantined: 500, rollups: 20 };
const CONCURRENT_READS = 8;

/**
 * Repairs what a fault has left behind in the index. Call this on the leader.
 *
 * - A block that was quarantined as missing is released once its object can be read.
 * - A block that a rebuild left out as faulty causes another rebuild once it can be read.
 * - A rollup (a downsampled copy) whose object is lost or truncated is dropped, and so rebuilt.
 * - Watermarks (the latest creation times of removed blocks) from a clock that was ahead are
 *   lowered once the clock has been steady for a day.
 */
export async function heal(deps: HealingDeps, signal: AbortSignal): Promise<void> {
  const { logger, proposer } = deps;
  const { compaction, index } = deps.state();
  const decisions: Decision[] = [];
  const missing = compaction.notes
    .all()
    .filter(([, note]) => note.type === "quarantined" && note.isMissing)
    .flatMap(([id]) => index.blockRef(id) ?? []);
  for await (const { block, outcome } of readSome(deps, missing, READS.quarantined, signal)) {
    if (outcome.type !== "read") continue;
    logger.info("a quarantined block can be read again, and is released", { block });
    decisions.push({ type: "note-block", block, note: "none", reason: "" });
  }
  const faulty = compaction.leftOut.all().filter(({ problem }) => problem === "faulty");
  const reread = (block: BlockRef) => readBlockAfresh(deps, blockObjectKey(block), signal);
  const outcomes = await Array.fromAsync(
    mapAhead(someOf(deps, faulty, READS.quarantined), CONCURRENT_READS, reread),
  );
  if (outcomes.some(({ type }) => type === "read")) decisions.push({ type: "request-rebuild" });
  const rollups = compaction.rollups.blocks().flatMap((id) => index.blockRef(id) ?? []);
  for await (const { block, outcome } of readSome(deps, rollups, READS.rollups, signal)) {
    const isLost =
      outcome.type === "gone" || (outcome.type === "rejected" && outcome.rejection.kind === "corrupt");
    if (!isLost) continue;
    logger.warn("a rollup is missing or corrupt, and will be built again", { block });
    decisions.push({ type: "drop-block", block, cause: "unwanted" });
  }
  const { wallMs } = deps.state().now;
  // `orphans.sinceMs` is reset whenever the clock jumps, so it tells how long it has been steady.
  const isSteady = wallMs - (compaction.orphans.sinceMs ?? wallMs) >= DAY_MS;
  if (isSteady && [...compaction.tombstones.watermarks.all()].some(({ timeMs }) => timeMs > wallMs + DAY_MS))
    decisions.push({ type: "lower-watermarks", toMs: wallMs });
  if (decisions.length > 0) await proposer.record(decisions, signal);
}

function readSome(
  deps: HealingDeps,
  blocks: readonly BlockRef[],
  maxCount: number,
  signal: AbortSignal,
): AsyncIterable<{ block: string; outcome: ReadOutcome }> {
  return mapAhead(someOf(deps, blocks, maxCount), CONCURRENT_READS, async (ref) => ({
    block: ref.id,
    outcome: await readBlock(deps, { key: blockObjectKey(ref), sizeBytes: ref.sizeBytes }, signal),
  }));
}

function someOf({ random }: HealingDeps, blocks: readonly BlockRef[], maxCount: number): readonly BlockRef[] {
  if (blocks.length <= maxCount) return blocks;
  const start = Math.floor(random.next() * blocks.length);
  return [...blocks.slice(start), ...blocks.slice(0, start)].slice(0, maxCount);
}
