/** Writes the golden blocks of the newest format. Run it once, when that format is introduced. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { encodeProfileColumns } from "@hearth/profile";
import { buildProfileColumns, type RowSketch } from "@hearth/testing";
import { BLOCK_FORMATS, buildSegment, rollupPeriodOf } from "../../src/index.ts";
import { downsampledBlock, rollupOf } from "./downsampled.ts";
import { evenRows, goldenRows, placedRows, repeatedRows, sharedRows, pastDaySources } from "./golden-rows.ts";
import { blockId, blockOf, merge, type StoredBlock } from "./merge-fixture.ts";
import { readBlockMeta } from "./read-block-meta.ts";
import { kindOfLevel } from "../../src/block-kind.ts";

function segment(rows: readonly RowSketch[]): StoredBlock {
  return blockOf("acme", "shop", buildProfileColumns(rows), 1);
}

function halves(rows: readonly RowSketch[]): StoredBlock[] {
  return [0, 1].map((half) => segment(rows.filter((_, i) => i % 2 === half)));
}

function log(): StoredBlock {
  const datasets = Object.entries(goldenRows).map(([tenant, rows]) => {
    return {
      tenant,
      service: "shop",
      batches: rows.map((row) => encodeProfileColumns(buildProfileColumns([row]))),
    };
  });
  const { bytes } = buildSegment({ id: blockId(1), shard: 7, createdBy: "writer-0", datasets });
  return { bytes, meta: readBlockMeta(bytes) };
}

/** The sources get fixed IDs, so that the expected origins are the same in every format. */
async function merged(blocks: readonly StoredBlock[], outputLevel = 0): Promise<StoredBlock> {
  const sources = blocks.map(({ meta, bytes }, i) => ({ meta: { ...meta, id: blockId(i + 1) }, bytes }));
  return (await merge(sources, undefined, outputLevel)).blocks[0]!;
}

async function levelTwo(rows: readonly RowSketch[]): Promise<StoredBlock> {
  return merged(await Promise.all(halves(rows).map((half) => merged([half]))));
}

const pastDaySource = await levelTwo(pastDaySources);
const fiveMinutes = await merged([pastDaySource], 5);
const copied = downsampledBlock(evenRows, 1);
const blocks = {
  copied,
  places: downsampledBlock(placedRows, 1),
  rollup: (await rollupOf([copied], rollupPeriodOf(kindOfLevel(8), copied.meta.minTimeMs)!))!,
  "large-sums": await levelTwo(repeatedRows["acme"]!),
  segment: segment(sharedRows["acme"]!),
  merged: await merged(halves(sharedRows["acme"]!)),
  log: log(),
  "merged-log": await merged([log()]),
  daily: await merged([pastDaySource], 4),
  "summed-5m": fiveMinutes,
  "summed-1h": await merged([fiveMinutes], 6),
};
for (const [name, { bytes }] of Object.entries(blocks))
  writeFileSync(join(import.meta.dirname, `../golden/${name}-v${BLOCK_FORMATS.newest}.bin`), bytes);
