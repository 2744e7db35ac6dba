import { describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import { blockMetaToWire, PackedBlockList, SEGMENT } from "@hearth/block";
import { QueryMetadataResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { atOnce } from "@hearth/runtime";

import { blockMeta } from "../../test/fakes.ts";
import { LABEL_SECTIONS, plannedBlock, plannedBlocks } from "./planned-blocks.ts";

describe("a planned block", () => {
  it("covers the time of the matching datasets, not of others in its segment", () => {
    const datasets = [
      { minTimeMs: 200n, maxTimeMs: 300n },
      { minTimeMs: 250n, maxTimeMs: 400n },
    ];
    const segment = blockMeta({ level: 0, minTimeMs: 1n, maxTimeMs: 900n, datasets });
    expect(plannedBlock(segment, LABEL_SECTIONS)).toMatchObject({ minTimeMs: 200, maxTimeMs: 400 });
  });

  it("is the same, with its deletions, whether the metastore packs the blocks or not", () => {
    const extent = { minTimeMs: 1, maxTimeMs: 2, sizeBytes: 8 };
    const counts = { seriesCount: 1, rowCount: 1, sampleCount: 1, stacktraceCount: 1, symbolBytes: 100 };
    const datasets = [
      { tenant: "acme", service: "shop", offset: 0, sections: [], labelSets: [], ...extent, ...counts },
    ];
    const metas = ["a", "b"].map((id) => ({
      id,
      formatVersion: 6,
      tenant: "",
      shard: 1,
      kind: SEGMENT,
      createdBy: "",
      ...extent,
      datasets,
    }));
    const packed = new PackedBlockList();
    for (const meta of metas) packed.add(meta);
    const deleted = { deletions: [{ number: 7n }], blockDeletions: [{ block: 1, deletions: [0] }] };
    const [plain, unpacked] = [{ blocks: metas.map(blockMetaToWire) }, { packedBlocks: packed.bytes() }].map(
      (blocks) =>
        atOnce(plannedBlocks(create(QueryMetadataResponseSchema, { ...blocks, ...deleted }), LABEL_SECTIONS)),
    );
    expect(unpacked).toEqual(plain);
    expect(unpacked?.map(({ id, deletions }) => [id, deletions.length])).toEqual([
      ["a", 0],
      ["b", 1],
    ]);
  });
});
