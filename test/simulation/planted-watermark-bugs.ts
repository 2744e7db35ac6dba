import { BLOCK_INDEX, bug, type PlantedBug } from "./bug.ts";

const TOMBSTONES = `${BLOCK_INDEX}/tombstones.ts`;
const WATERMARKS = `${BLOCK_INDEX}/tombstones.ts`;
const STATE = "services/metastore/src/state";

/** Each of these bugs breaks one of the rules by which watermarks replace tombstones. */
export const WATERMARK_BUGS: readonly PlantedBug[] = [
  bug("watermark not raised by a removal", TOMBSTONES, "    else this.watermarks.raise(tombstone);\n", ""),
  bug("watermark raised by an id from the future", TOMBSTONES, " || ulidTimeMs(id) > now.wallMs;", ";"),
  bug(
    "watermark lowered by an older block",
    WATERMARKS,
    "Math.max(this.#byPlace.get(keyOf(block))?.timeMs ?? 0, ulidTimeMs(block.id))",
    "ulidTimeMs(block.id)",
  ),
  bug(
    "watermark does not cover its own block",
    WATERMARKS,
    "ulidTimeMs(block.id) <= watermark.timeMs",
    "ulidTimeMs(block.id) < watermark.timeMs",
  ),
  bug(
    "watermark does not count removals",
    WATERMARKS,
    "forgottenCount: this.#forgottenCount + 1",
    "forgottenCount: 1",
  ),
  bug(
    "watermark ignored by the leader",
    "services/metastore/src/leader/proposals/block-registry.ts",
    "  if (state.compaction.tombstones.watermarks.covers(block)) return true;\n",
    "",
  ),
  bug(
    "watermark ignored by the state machine",
    `${STATE}/metastore-state.ts`,
    "    if (this.compaction.tombstones.watermarks.covers(block, forgottenCount)) return STALE_LOOKUP;\n",
    "",
  ),
  bug(
    "watermarks not restored",
    `${STATE}/snapshot-codec.ts`,
    "  yield* frames(FRAME.watermarks, tombstones.watermarks, encodeWatermark);\n",
    "",
  ),
];
