/** Pushing days of profiles would take too long, so we write the blocks that would result. */
import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { type BlockMeta, BlockWriter, MemoryPartSink } from "@hearth/block";
import { blockObjectKey } from "@hearth/object-store";
import type { ProfileColumns } from "@hearth/profile";
import { systemClock, ulidFrom } from "@hearth/runtime";

import { agedColumns, SERVICE } from "./aged-columns.ts";
import { AgingService, INTERVAL_MS, type ServiceShape } from "./aging-service.ts";

export const TENANT = "bench";

const MINUTE_MS = 60_000;

export interface BucketShape extends Omit<ServiceShape, "startMs"> {
  readonly blocks: number;
  /** The length of each block. */
  readonly minutes: number;
  readonly level: number;
}

export interface AgedBucket extends BucketShape {
  /** The end of the data, which is the last full minute before it was written. */
  readonly endMs: number;
  /** The files of the blocks, in order of time. */
  readonly paths: readonly string[];
}

/**
 * Writes the blocks into a folder, and prints their size. `rebuild-index` can then register them.
 */
export function writeAgedBucket(folder: string, shape: BucketShape): AgedBucket {
  const { pods, blocks, minutes, level, releaseHours } = shape;
  if ((releaseHours * 60) % minutes !== 0)
    throw new Error("--release-hours must be a whole number of blocks of --minutes");
  const endMs = Math.floor(systemClock.nowMs() / MINUTE_MS) * MINUTE_MS;
  const service = new AgingService({ ...shape, startMs: endMs - blocks * minutes * MINUTE_MS });
  const perBlock = (pods * minutes * MINUTE_MS) / INTERVAL_MS;
  const metas = Array.from({ length: blocks }, (_, block) => {
    const profiles = Array.from({ length: perBlock }, (_, i) => service.headOf(block * perBlock + i));
    return writeBlock(folder, level, agedColumns(service, profiles));
  });
  printSizes(metas);
  return { ...shape, endMs, paths: metas.map((meta) => join(folder, blockObjectKey(meta))) };
}

function writeBlock(folder: string, level: number, columns: ProfileColumns): BlockMeta {
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: TENANT, shard: 1, level, createdBy: "" }, sink);
  writer.addDataset(TENANT, SERVICE, columns);
  const newId = (): string => ulidFrom(writer.datasets[0]!.maxTimeMs, randomBytes(10));
  const meta = writer.finish(newId(), { sources: [newId()], outputCount: 1 });
  const path = join(folder, blockObjectKey(meta));
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, sink.build());
  return meta;
}

function printSizes(metas: readonly BlockMeta[]): void {
  const totalBytes = metas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const { sampleCount, stacktraceCount, sections } = metas[0]!.datasets[0]!;
  const sizes = sections.map(({ kind, sizeBytes }) => `${kind} ${Math.round(sizeBytes / 1000)}`);
  console.log(`${metas.length} blocks take ${(totalBytes / 1e6).toFixed(2)} MB`);
  console.log(
    `the first has ${sampleCount} values and ${stacktraceCount} stack traces; in KB: ${sizes.join(", ")}`,
  );
}
