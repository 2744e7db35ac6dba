/** Pushing days of profiles would take too long, so we write the blocks that would result. */
import { join } from "node:path";
import { kindOfLevel } from "@hearth/block";

import { blockObjectKey } from "@hearth/object-store";
import { systemClock } from "@hearth/runtime";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { agedColumns, SERVICE } from "./aged-columns.ts";
import { AgingService, INTERVAL_MS, podInRelease, type ServiceShape } from "./aging-service.ts";
import { TENANT } from "./ask.ts";
import { describeSizes, type Repeat, RepeatedBlock } from "./repeated-block.ts";

/** This stack is a wide node of the flame graph, a few levels down. */
const CLICKED_STACK = 12;

export interface BucketShape extends Omit<ServiceShape, "startMs"> {
  readonly blocks: number;
  /** The length of each block. */
  readonly minutes: number;
  readonly level: number;
  /** Unless this is 0, the blocks are repeated until they cover so many days and one more hour. */
  readonly days: number;
}

export interface AgedBucket extends BucketShape {
  readonly startMs: number;
  /** The end of the data, which is the last full minute before it was written. */
  readonly endMs: number;
  /** The files of the blocks, in order of time. */
  readonly paths: readonly string[];
  /** One of the newest pods. */
  readonly pod: string;
  /** The names from the root to a node of the flame graph. */
  readonly callSite: readonly string[];
}

/**
 * Writes the blocks into a folder, and prints their size. `rebuild-index` can then register them.
 */
export function writeAgedBucket(folder: string, shape: BucketShape): AgedBucket {
  const { pods, blocks, minutes, level, releaseHours, days } = shape;
  if ((releaseHours * 60) % minutes !== 0)
    throw new Error("--release-hours must be a whole number of blocks of --minutes");
  if (days > 0 && blocks * minutes > releaseHours * 60)
    throw new Error("--days can only repeat the blocks of one release");
  const endMs = Math.floor(systemClock.nowMs() / MINUTE_MS) * MINUTE_MS;
  const service = new AgingService({ ...shape, startMs: endMs - blocks * minutes * MINUTE_MS });
  const perBlock = (pods * minutes * MINUTE_MS) / INTERVAL_MS;
  const written = Array.from({ length: blocks }, (_, number) => {
    const profiles = Array.from({ length: perBlock }, (_, i) => service.headOf(number * perBlock + i));
    const block = new RepeatedBlock({ tenant: TENANT, kind: kindOfLevel(level) }, [
      [SERVICE, agedColumns(service, profiles)],
    ]);
    return repeatsOf(number, shape).map((repeat) => block.write(folder, repeat));
  });
  const metas = written.flat().sort((a, b) => a.minTimeMs - b.minTimeMs);
  console.log(describeSizes(metas));
  const newest = service.headOf(blocks * perBlock - pods);
  const release = days > 0 ? releaseAt(0, shape) : newest.release;
  return {
    ...shape,
    startMs: metas[0]!.minTimeMs,
    endMs,
    paths: metas.map((meta) => join(folder, blockObjectKey(meta))),
    pod: podInRelease(newest.pod, release),
    callSite: service.namesOf(CLICKED_STACK, release),
  };
}

function repeatsOf(block: number, shape: BucketShape): Repeat[] {
  const { blocks, minutes, days } = shape;
  if (days === 0) return [{ ageMs: 0 }];
  const beforeEndMs = (blocks - 1 - block) * minutes * MINUTE_MS;
  const repeats: Repeat[] = [];
  for (let ageMs = 0; ageMs + beforeEndMs < days * DAY_MS + HOUR_MS; ageMs += blocks * minutes * MINUTE_MS)
    repeats.push({ ageMs, releaseOf: () => releaseAt(ageMs + beforeEndMs, shape) });
  return repeats;
}

function releaseAt(beforeEndMs: number, { days, releaseHours }: BucketShape): number {
  return Math.floor((24 * days + 1) / releaseHours) - Math.floor(beforeEndMs / (releaseHours * HOUR_MS));
}
