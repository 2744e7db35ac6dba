/** Writes the level 3 blocks of a fleet, by repeating one block. */
import { type BlockMeta, type TimeSpan, kindOfLevel } from "@hearth/block";
import type { ProfileColumns } from "@hearth/profile";
import { systemClock } from "@hearth/runtime";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { describeSizes, RepeatedBlock } from "../system/aging/repeated-block.ts";
import { fleetColumns, type FleetService, type ProfileShape } from "./fleet-columns.ts";

/** With fewer series, a rollup needs more samples than the subsamples have, and reads them all. */
const MANY_SERIES = 30;

export interface FleetShape extends ProfileShape {
  readonly tenant: string;
  readonly services: number;
  readonly cores: number;
  /** The length of each block. */
  readonly minutes: number;
  readonly hours: number;
  /** Older blocks have holes in place of the samples of large services. */
  readonly fullHours: number;
}

export interface FleetBucket extends TimeSpan {
  readonly cores: number;
  /** A span of the largest service, if it has any. Every block repeats it. */
  readonly spanId: string | undefined;
}

/** Writes the blocks into a folder, and prints their size to standard error. */
export function writeFleetBucket(folder: string, shape: FleetShape): FleetBucket {
  const endMs = Math.floor(systemClock.nowMs() / MINUTE_MS) * MINUTE_MS;
  const lengthMs = shape.minutes * MINUTE_MS;
  const services = servicesOf(shape);
  let spanId: string | undefined;
  function* datasets(): Generator<[string, ProfileColumns]> {
    for (const service of services) {
      const columns = fleetColumns(service, { startMs: endMs - lengthMs, endMs }, shape);
      spanId ??= firstSpanOf(columns);
      yield [service.name, columns];
    }
  }
  const block = new RepeatedBlock({ tenant: shape.tenant, kind: kindOfLevel(3) }, datasets());
  const metas: BlockMeta[] = [];
  for (let ageMs = 0; ageMs < shape.hours * HOUR_MS; ageMs += lengthMs) {
    // Each service has a release every day, and the largest had one an hour ago.
    const releaseOf = (service: string): number => {
      const { number } = services.find(({ name }) => name === service)!;
      return (
        Math.ceil(shape.hours / 24) - Math.floor((ageMs + 23 * HOUR_MS) / DAY_MS - number / services.length)
      );
    };
    // The first rollup may have few profiles of any service.
    const isOld = ageMs >= shape.fullHours * HOUR_MS && ageMs + lengthMs < (shape.hours - 1) * HOUR_MS;
    metas.push(
      block.write(folder, {
        ageMs,
        releaseOf,
        lacksSamples: ({ seriesCount }) => isOld && seriesCount >= MANY_SERIES,
      }),
    );
  }
  const cores = services.reduce((sum, { pods }) => sum + pods, 0);
  const dailyMb = (metas[0]!.sizeBytes / 1e6) * (DAY_MS / lengthMs);
  console.error(
    `${describeSizes(metas)}\n${cores} cores, ${(dailyMb / cores).toFixed(1)} MB per core and day`,
  );
  return { startMs: endMs - metas.length * lengthMs, endMs, cores, spanId };
}

/** Returns the services in the order of their names. Their sizes follow Zipf's law. */
function servicesOf({ services, cores }: FleetShape): FleetService[] {
  const weights = Array.from({ length: services }, (_, number) => 1 / (number + 1));
  const total = weights.reduce((a, b) => a + b);
  return weights
    .map((weight, number) => ({
      number,
      name: `service-${number}`,
      pods: Math.max(1, Math.round((cores * weight) / total)),
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function firstSpanOf({ samples: { spanId } }: ProfileColumns): string | undefined {
  if (!spanId) return undefined;
  const at = 8 * Math.floor(spanId.findIndex(Boolean) / 8);
  return Buffer.from(spanId.subarray(at, at + 8)).toString("hex");
}
