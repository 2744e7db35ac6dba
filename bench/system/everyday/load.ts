// The profiles are drawn and compressed before the measurement, because the benchmark shares the
// machine with the servers. A push only appends the timestamp.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { constants, crc32, gzipSync } from "node:zlib";
import { create, toBinary } from "@bufbuild/protobuf";
import { ProfileSchema } from "@hearth/proto/google/v1";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { seededRandom } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";

import type { Options } from "./options.ts";
import { type Kind, type Program, readPrograms, resample } from "./resample.ts";

/** Each pod sends its profiles at this interval. */
export const INTERVAL_MS = 15_000;

interface Plan {
  readonly service: number;
  readonly pod: number;
  readonly kind: Kind;
  readonly drawCount: number;
  readonly seed: number;
}

export interface PreparedProfile extends Plan {
  /** The total in CPU nanoseconds or allocated bytes. */
  readonly total: number;
  /** A gzip stream that lacks its final block and its trailer. */
  readonly unfinishedGzip: Uint8Array;
  /** The size and the checksum refer to the uncompressed profile. */
  readonly sizeBytes: number;
  readonly checksum: number;
}

/** Holds the profiles of a run in the order of their pushes. Equal options give equal profiles. */
export class Load {
  readonly options: Options;
  /** The time between two live pushes. */
  readonly gapMs: number;
  readonly history: readonly PreparedProfile[];
  /** These profiles suffice unless the servers are slow. */
  readonly live: readonly PreparedProfile[] = [];
  readonly #programs: readonly Program[];

  constructor(options: Options) {
    const { serviceCount, podCount, roundCount, aloneMs, pauseMs } = options;
    this.options = options;
    this.gapMs = INTERVAL_MS / (2 * serviceCount * podCount);
    this.#programs = readPrograms(options.recordingsDir);
    const historyCount = serviceCount * Math.floor(HOUR_MS / options.historyIntervalMs);
    this.history = Array.from({ length: historyCount }, (_, i) =>
      this.#cached({ ...this.#senderOf(i), kind: "cpu", drawCount: 1000, seed: i + 1 }),
    );
    // This allows 30 s before the practice, and 3 s for the queries before each pause.
    const expectedMs = 30_000 + aloneMs + (roundCount + 2) * (pauseMs + 3000);
    this.live = Array.from({ length: Math.ceil(expectedMs / this.gapMs) }, (_, i) => this.liveAt(i));
  }

  /** A pod keeps a third of a core busy, and sends its two profiles one after the other. */
  liveAt(index: number): PreparedProfile {
    const kind = index % 2 === 0 ? "cpu" : "heap";
    return (
      this.live[index] ??
      this.#cached({ ...this.#senderOf(index >> 1), kind, drawCount: 500, seed: index + 1e6 })
    );
  }

  #senderOf(turn: number): { service: number; pod: number } {
    const { serviceCount, podCount } = this.options;
    return { service: turn % serviceCount, pod: Math.floor(turn / serviceCount) % podCount };
  }

  #cached(plan: Plan): PreparedProfile {
    const { cacheDir } = this.options;
    if (cacheDir === undefined) return prepare(this.#programs, plan);
    const file = join(cacheDir, Object.values(plan).join("-"));
    if (existsSync(file)) return deserialize(readFileSync(file)) as PreparedProfile;
    const profile = prepare(this.#programs, plan);
    mkdirSync(cacheDir, { recursive: true });
    writeFileSync(file, serialize(profile));
    return profile;
  }
}

export function serviceName(service: number): string {
  return `service-${service}`;
}

/** Returns a `PushRequest` in which the profile has the given timestamp. */
export function encodePush(profile: PreparedProfile, unixMs: number): Uint8Array {
  const { service, pod, kind } = profile;
  const labels = Object.entries({
    __name__: kind === "cpu" ? "process_cpu" : "memory",
    __delta__: "false",
    service_name: serviceName(service),
    pod: `${serviceName(service)}-${pod}`,
    namespace: "shop",
    region: `region-${pod % 2}`,
  }).map(([name, value]) => ({ name, value }));
  const samples = [{ rawProfile: finishGzip(profile, unixMs) }];
  return toBinary(PushRequestSchema, create(PushRequestSchema, { series: [{ labels, samples }] }));
}

function prepare(programs: readonly Program[], plan: Plan): PreparedProfile {
  const { pprof, total } = resample(programs, { ...plan, durationMs: INTERVAL_MS }, seededRandom(plan.seed));
  const unfinishedGzip = gzipSync(pprof, { level: 1, finishFlush: constants.Z_SYNC_FLUSH });
  return { ...plan, total, unfinishedGzip, sizeBytes: pprof.length, checksum: crc32(pprof) };
}

/** Appends the timestamp as a final, uncompressed block (RFC 1951 §3.2.4), and gzip's trailer. */
function finishGzip({ unfinishedGzip, sizeBytes, checksum }: PreparedProfile, unixMs: number): Uint8Array {
  const time = toBinary(ProfileSchema, create(ProfileSchema, { timeNanos: BigInt(unixMs) * 1_000_000n }));
  const blockHeader = Uint8Array.of(1, time.length, 0, ~time.length, 0xff);
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc32(time, checksum), 0);
  trailer.writeUInt32LE(sizeBytes + time.length, 4);
  return Buffer.concat([unfinishedGzip, blockHeader, time, trailer]);
}
