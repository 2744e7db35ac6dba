/**
 * A fleet of services that replay the recordings of Spring Boot, Django, Express and Gin. Each
 * instance sends CPU profiles. Express and Gin also send their heaps, as their SDKs do.
 */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

import { create, toBinary } from "@bufbuild/protobuf";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { ProtoWriter } from "@hearth/testing";

import { compactPprof, type CompactService, FIXTURE_PATH } from "../../test/releases/compact-set.ts";
import { post } from "./server.ts";

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const UPLOAD_INTERVAL_MS = 15_000;

export interface Fleet {
  readonly tenant: string;
  readonly serviceCount: number;
  readonly instanceCount: number;
  /** Returns the time of a service's only release. By default, there is none. */
  readonly releaseMs?: (service: number) => number;
}

export interface Upload {
  readonly labels: { name: string; value: string }[];
  readonly samples: { rawProfile: Uint8Array }[];
}

const TIME_NANOS_FIELD = 9;
const HEAPS: Readonly<Record<string, string>> = { express: "node-sdk-heap-2", gin: "go-sdk-heap-2" };

const PROGRAMS = Object.entries(
  JSON.parse(gunzipSync(readFileSync(FIXTURE_PATH)).toString()) as Record<string, CompactService>,
).map(([name, service], index) => {
  const [before, slower, harmless] = Object.values(service.runs).map((uploads) =>
    uploads.map((upload) => compactPprof(service, upload)),
  );
  const heap = HEAPS[name] && new URL(`../../test/golden/profiles/${HEAPS[name]}.pb.gz`, import.meta.url);
  // One release in four is a regression, which costs more because it has to be followed.
  return {
    before: before!,
    after: (index === 0 ? slower : harmless)!,
    heap: heap && gunzipSync(readFileSync(heap)),
  };
});

export const PROGRAM_COUNT = PROGRAMS.length;

/** Returns the uncompressed profiles that an instance sends at one time. */
export function uploadsOf({ releaseMs, serviceCount }: Fleet, instance: number, timeMs: number): Upload[] {
  const [service, pod] = [instance % serviceCount, Math.floor(instance / serviceCount)];
  const { before, after, heap } = PROGRAMS[service % PROGRAM_COUNT]!;
  const [version, recorded] = timeMs < (releaseMs?.(service) ?? Infinity) ? ["1.0", before] : ["1.1", after];
  // The stride mixes the start of a recording with its end, so that its warm-up is no change.
  const cpu = recorded[(7 * Math.floor(timeMs / UPLOAD_INTERVAL_MS) + instance + pod) % recorded.length]!;
  // In protobuf, the last occurrence of a field wins.
  const time = new ProtoWriter().number(TIME_NANOS_FIELD, BigInt(timeMs) * 1_000_000n).finish();
  return Object.entries({ process_cpu: cpu, ...(heap && { memory: heap }) }).map(([name, pprof]) => ({
    labels: Object.entries({
      __name__: name,
      __delta__: "false",
      service_name: `service-${service}`,
      version,
      pod: `pod-${version}-${pod}`,
    }).map(([name, value]) => ({ name, value })),
    samples: [{ rawProfile: Buffer.concat([pprof, time]) }],
  }));
}

/** Returns the profiles that the whole fleet sends in `[startMs, endMs)`. */
export function uploadsIn(fleet: Fleet, { startMs, endMs }: { startMs: number; endMs: number }): Upload[] {
  const uploads = [];
  const firstMs = Math.ceil(startMs / UPLOAD_INTERVAL_MS) * UPLOAD_INTERVAL_MS;
  for (let timeMs = firstMs; timeMs < endMs; timeMs += UPLOAD_INTERVAL_MS)
    for (let instance = 0; instance < fleet.serviceCount * fleet.instanceCount; instance++)
      uploads.push(...uploadsOf(fleet, instance, timeMs));
  return uploads;
}

/** Sends profiles in one request. */
export async function push(url: string, { tenant }: Fleet, series: Upload[]): Promise<void> {
  const body = toBinary(PushRequestSchema, create(PushRequestSchema, { series }));
  await post({ url, tenant }, "push.v1.PusherService/Push", body);
}
