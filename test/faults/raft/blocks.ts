import { packBlockMeta, SEGMENT } from "@hearth/block";

/** The start time of every test block. All blocks cover the same one-second range. */
export const START_MS = 1_767_225_600_000;

/**
 * Returns the metadata for a segment with one small dataset. No object is written to the bucket,
 * because these tests never read the segment.
 */
export function blockMeta(id: string, tenant: string): Uint8Array {
  const times = { minTimeMs: START_MS, maxTimeMs: START_MS + 1_000 };
  const labels = [
    { name: "__profile_type__", value: "process_cpu:cpu:nanoseconds:cpu:nanoseconds" },
    { name: "service_name", value: "shop" },
  ];
  return packBlockMeta({
    formatVersion: 6,
    id,
    tenant: "",
    shard: 1,
    kind: SEGMENT,
    ...times,
    createdBy: "writer-0",
    sizeBytes: 500,
    datasets: [
      {
        tenant,
        service: "shop",
        ...times,
        offset: 0,
        sizeBytes: 400,
        sections: [{ kind: "series", offset: 0, sizeBytes: 90, rawSizeBytes: 200, crc: 7, codec: "zstd" }],
        labelSets: [labels],
        seriesCount: 1,
        rowCount: 1,
        sampleCount: 1,
        stacktraceCount: 1,
        symbolBytes: 100,
      },
    ],
  });
}
