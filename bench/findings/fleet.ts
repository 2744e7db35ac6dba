import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

import { create, toBinary } from "@bufbuild/protobuf";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { ProtoWriter } from "@hearth/testing";

export const HOUR_MS = 3_600_000;

export interface Fleet {
  readonly serviceCount: number;
  readonly podCount: number;
  readonly intervalMs: number;
  readonly startMs: number;
  readonly endMs: number;
  /** The time of one of the first service's releases. */
  readonly releaseMs: number;
}

const TIME_NANOS_FIELD = 9;
const PROFILES_PER_PUSH = 120;
const CONCURRENT_PUSHES = 3;

/** Real uploads of a Go program. The heap profile has four sample types. */
const UPLOADS = Object.entries({ process_cpu: "go-worker-cpu", memory: "go-sdk-heap-2" }).map(
  ([name, file]) => ({
    name,
    pprof: gunzipSync(readFileSync(new URL(`../../test/golden/profiles/${file}.pb.gz`, import.meta.url))),
  }),
);

/** Pushes the fleet's profiles in batches, oldest first, and returns their number. */
export async function pushFleet(url: string, fleet: Fleet): Promise<number> {
  const queue = seriesOf(fleet);
  let count = 0;
  const push = async (): Promise<void> => {
    for (;;) {
      const series = [];
      for (let next; series.length < PROFILES_PER_PUSH && !(next = queue.next()).done;)
        series.push(next.value);
      if (series.length === 0) return;
      const response = await fetch(`${url}/push.v1.PusherService/Push`, {
        method: "POST",
        headers: { "content-type": "application/proto" },
        body: toBinary(PushRequestSchema, create(PushRequestSchema, { series })),
      });
      const text = await response.text();
      if (!response.ok) throw new Error(`push failed: status=${response.status} body=${text}`);
      count += series.length;
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_PUSHES }, push));
  return count;
}

/** Each service releases once a day, and the releases are spread evenly over the day. */
function* seriesOf({ serviceCount, podCount, intervalMs, startMs, endMs, releaseMs }: Fleet) {
  for (let timeMs = startMs; timeMs < endMs; timeMs += intervalMs) {
    // In protobuf, the last occurrence of a field wins.
    const time = new ProtoWriter().number(TIME_NANOS_FIELD, BigInt(timeMs) * 1_000_000n).finish();
    for (let service = 0; service < serviceCount; service++) {
      const days = (releaseMs - timeMs) / (24 * HOUR_MS) + service / serviceCount;
      const version = `1.${10 - Math.ceil(days)}`;
      for (let pod = 0; pod < podCount; pod++) {
        for (const { name, pprof } of UPLOADS) {
          const labels = {
            __name__: name,
            __delta__: "false",
            service_name: `service-${service}`,
            version,
            pod: `${version}-${pod}`,
          };
          yield {
            labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
            samples: [{ rawProfile: Buffer.concat([pprof, time]) }],
          };
        }
      }
    }
  }
}
