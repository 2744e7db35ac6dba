/**
 * A fleet of services that replay the recordings of Spring Boot, Django, Express and Gin. Each
 * instance sends CPU profiles. As their SDKs do, Express also sends wall time and its heap, and Gin
 * its heap, goroutines, lock waits and blocked time.
 */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

import { create, toBinary } from "@bufbuild/protobuf";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { buildPprof, ProtoWriter } from "@hearth/testing";

import {
  compactPprof,
  type CompactService,
  type CompactUpload,
  FIXTURE_PATH,
} from "../../../test/interop/releases/compact-set.ts";
import { post } from "./server.ts";

export const UPLOAD_INTERVAL_MS = 15_000;

export interface Fleet {
  readonly tenant: string;
  readonly serviceCount: number;
  readonly instanceCount: number;
  readonly isUnversioned?: boolean;
  /** Returns the time of a service's latest release. By default, there is none. */
  readonly releaseMs?: (service: number) => number;
}

export interface Upload {
  readonly labels: { name: string; value: string }[];
  readonly samples: { rawProfile: Uint8Array }[];
}

/** A harmless release comes this long before the latest, which is thus checked for drift. */
const RELEASE_DISTANCE_MS = 5.25 * HOUR_MS;
const TIME_NANOS_FIELD = 9;
/** The further profiles of a program, by the name that they are sent under. */
const GOLDEN_FILES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  express: { memory: "node-sdk-heap-2" },
  gin: {
    memory: "go-sdk-heap-2",
    goroutine: "go-sdk-goroutine-2",
    mutex: "go-sdk-mutex-2",
    block: "go-sdk-block-2",
  },
};

const PROGRAMS = Object.entries(
  JSON.parse(gunzipSync(readFileSync(FIXTURE_PATH)).toString()) as Record<string, CompactService>,
).map(([name, service], index) => {
  const [before, slower, harmless] = Object.values(service.runs).map((uploads) =>
    uploads.map((upload) => (name === "express" ? withWallTime : compactPprof)(service, upload)),
  );
  const others = Object.entries(GOLDEN_FILES[name] ?? {}).map(([type, file]) => {
    const url = new URL(`../../../test/fixtures/golden/profiles/${file}.pb.gz`, import.meta.url);
    return [type, gunzipSync(readFileSync(url))] as const;
  });
  // One release in four is a regression, which costs more because it has to be followed.
  return {
    before: before!,
    after: (index === 0 ? slower : harmless)!,
    cpuName: name === "express" ? "wall" : "process_cpu",
    others,
  };
});

/** The SDK for Node.js sends wall time and CPU time in one profile. */
function withWallTime(service: CompactService, { durationMs, samples }: CompactUpload): Uint8Array {
  return buildPprof({
    sampleTypes: [
      ["wall", "nanoseconds"],
      ["cpu", "nanoseconds"],
    ],
    periodType: ["wall", "nanoseconds"],
    durationNanos: durationMs * 1e6,
    samples: samples.map(([stack, value]) => ({
      stack: service.stacks[stack]!.map((frame) => service.frames[frame]!).map(([name, file, line]) => ({
        name,
        file,
        line,
      })),
      values: [value, value],
    })),
  });
}

export const PROGRAM_COUNT = PROGRAMS.length;

/** Returns the uncompressed profiles that an instance sends at one time. */
export function uploadsOf(
  { releaseMs, serviceCount, isUnversioned }: Fleet,
  instance: number,
  timeMs: number,
): Upload[] {
  const [service, pod] = [instance % serviceCount, Math.floor(instance / serviceCount)];
  const { before, after, cpuName, others } = PROGRAMS[service % PROGRAM_COUNT]!;
  const ageMs = timeMs - (releaseMs?.(service) ?? Infinity);
  const oldVersion = releaseMs && ageMs < -RELEASE_DISTANCE_MS ? "0.9" : "1.0";
  const [version, recorded] = ageMs < 0 ? [oldVersion, before] : ["1.1", after];
  // The stride mixes the start of a recording with its end, so that its warm-up is no change.
  const cpu = recorded[(7 * Math.floor(timeMs / UPLOAD_INTERVAL_MS) + instance + pod) % recorded.length]!;
  // In protobuf, the last occurrence of a field wins.
  const time = new ProtoWriter().number(TIME_NANOS_FIELD, BigInt(timeMs) * 1_000_000n).finish();
  return [[cpuName, cpu] as const, ...others].map(([name, pprof]) => ({
    labels: Object.entries({
      __name__: name,
      __delta__: "false",
      service_name: `service-${service}`,
      ...(!isUnversioned && { version }),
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
