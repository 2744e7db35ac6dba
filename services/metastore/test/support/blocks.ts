import { blockMetaToWire, type BlockMeta, type DatasetMeta, packBlockMeta, SEGMENT } from "@hearth/block";
import type { Labels } from "@hearth/labels";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import { systemClock, UlidFactory, type Clock, type Random } from "@hearth/runtime";
import { encodeRegistration, type CommandEnvelope } from "../../src/state/command-codec.ts";

/**
 * The base time for test data, 2026-01-01T00:00:00Z. It falls exactly on the start of an index
 * partition.
 */
export const START_MS = 1_767_225_600_000;

/**
 * A clock that starts at {@link START_MS}, so that the test blocks appear to have been created
 * recently.
 */
export const clockOfBlocks: Clock = {
  ...systemClock,
  nowMs: () => START_MS + Math.floor(performance.now()),
  nowNanos: () => BigInt(clockOfBlocks.nowMs()) * 1_000_000n,
};

export const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
export const MEMORY = "memory:inuse_space:bytes:space:bytes";

/**
 * Creates a ULID with the given timestamp. The rest of the ID is drawn from `random`, so a seeded
 * generator gives reproducible IDs.
 */
export function ulidAt(timeMs: number, random: Random): string {
  const clock = { nowMs: () => timeMs, nowNanos: () => 0n, monotonicMs: () => 0, sleep: async () => {} };
  return new UlidFactory({ clock, random }).next();
}

export function labelsOf(service: string, profileType: string): Labels {
  const [name = "", type = "", unit = "", periodType = "", periodUnit = ""] = profileType.split(":");
  return [
    { name: "__name__", value: name },
    { name: "__period_type__", value: periodType },
    { name: "__period_unit__", value: periodUnit },
    { name: "__profile_type__", value: profileType },
    { name: "__type__", value: type },
    { name: "__unit__", value: unit },
    { name: "service_name", value: service },
  ];
}

export function dataset(fields: Partial<DatasetMeta> = {}): DatasetMeta {
  const service = fields.service ?? "shop";
  const offset = fields.offset ?? 0;
  return {
    tenant: "acme",
    service,
    minTimeMs: START_MS,
    maxTimeMs: START_MS + 1_000,
    offset,
    sizeBytes: 400,
    sections: [
      { kind: "series", offset, sizeBytes: 90, rawSizeBytes: 200, crc: 0xdead_beef, codec: "zstd" },
      { kind: "profiles", offset: offset + 96, sizeBytes: 300, rawSizeBytes: 300, crc: 7, codec: "none" },
    ],
    labelSets: [labelsOf(service, CPU)],
    seriesCount: 2,
    rowCount: 3,
    sampleCount: 4_000,
    stacktraceCount: 1,
    symbolBytes: 100,
    ...fields,
  };
}

export function block(id: string, fields: Partial<BlockMeta> = {}): BlockMeta {
  const datasets = fields.datasets ?? [dataset()];
  return {
    formatVersion: 6,
    id,
    tenant: "",
    shard: 1,
    kind: SEGMENT,
    minTimeMs: Math.min(...datasets.map(({ minTimeMs }) => minTimeMs)),
    maxTimeMs: Math.max(...datasets.map(({ maxTimeMs }) => maxTimeMs)),
    createdBy: "writer-0",
    sizeBytes: 10_000,
    datasets,
    ...fields,
  };
}

export function wireBlock(id: string, fields: Partial<BlockMeta> = {}): WireBlockMeta {
  return blockMetaToWire(block(id, fields));
}

/** Like {@link block}, in the form in which writers register it. */
export function packedBlock(id: string, fields: Partial<BlockMeta> = {}): Uint8Array {
  return packBlockMeta(block(id, fields));
}

/** Encodes the command with which a leader registers new blocks. */
export function encodeAddBlocks(blocks: readonly BlockMeta[], envelope: CommandEnvelope): Uint8Array {
  return encodeRegistration({ packedBlocks: blocks.map(packBlockMeta), forgottenCount: 0 }, envelope);
}
