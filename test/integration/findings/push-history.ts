import { MINUTE_MS } from "@hearth/runtime/time-units";
import { buildPprof } from "@hearth/testing";

import type { Tenant } from "../deletion/deletion-client.ts";

/** Describes one minute of one pod. */
export interface PodMinute {
  readonly version?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** The milliseconds of CPU time, or the kilobytes of heap, of each `;`-separated stack. */
  readonly costs: Readonly<Record<string, number>>;
}

export interface History {
  readonly service: string;
  /** The history's minutes are `[fromMinute, toMinute)`, counted from `startMs`. */
  readonly startMs: number;
  readonly fromMinute?: number;
  readonly toMinute: number;
  readonly podCount?: number;
  readonly type?: keyof typeof TYPES;
  /** The build ID of the binary `shop`, which contains the frames that are written as `0x…`. */
  readonly buildId?: string;
  readonly at: (minute: number, pod: number) => PodMinute;
}

const TYPES = {
  cpu: { name: "process_cpu", sample: ["cpu", "nanoseconds"], period: ["cpu", "nanoseconds"], unit: 1e6 },
  node: { name: "process_cpu", sample: ["cpu", "nanoseconds"], period: ["wall", "nanoseconds"], unit: 1e6 },
  heap: { name: "memory", sample: ["inuse_space", "bytes"], period: ["space", "bytes"], unit: 1024 },
  allocations: { name: "memory", sample: ["alloc_space", "bytes"], period: ["space", "bytes"], unit: 1024 },
  goroutines: { name: "goroutine", sample: ["goroutine", "count"], period: ["goroutine", "count"], unit: 1 },
  locks: { name: "mutex", sample: ["delay", "nanoseconds"], period: ["contentions", "count"], unit: 1e6 },
  wall: { name: "wall", sample: ["wall", "nanoseconds"], period: ["wall", "nanoseconds"], unit: 1e6 },
} as const;

export const USUAL = { parse: 3000, price: 1000, rank: 2000, render: 4000 };
export const SLOW = { ...USUAL, price: 4000 };

/** Pushes one profile per pod and minute. */
export async function pushHistory(tenant: Tenant, history: History): Promise<void> {
  const { service, startMs, fromMinute = 0, toMinute, podCount = 1, buildId, at } = history;
  const { name, sample, period, unit } = TYPES[history.type ?? "cpu"];
  const series = [];
  for (let minute = fromMinute; minute < toMinute; minute++) {
    for (let pod = 0; pod < podCount; pod++) {
      const { version, costs, labels: others } = at(minute, pod);
      const profile = buildPprof({
        sampleTypes: [sample],
        periodType: period,
        period: 1,
        ...(buildId && { mapping: { filename: "shop", buildId, hasFunctions: true } }),
        timeNanos: BigInt(startMs + minute * MINUTE_MS) * 1_000_000n,
        samples: Object.entries(costs).map(([stack, cost]) => ({
          stack: (stack.startsWith("runtime.") ? [stack] : ["main", ...stack.split(";")])
            .reverse()
            .map(frameOf),
          values: [Math.round(cost * unit)],
        })),
      });
      const labels = {
        __name__: name,
        service_name: service,
        pod: `pod-${pod}`,
        ...(version && { version }),
        ...others,
      };
      series.push({
        labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
        // With an ID, a minute that a test sends again counts once.
        samples: [{ rawProfile: Buffer.from(profile).toString("base64"), ID: `minute-${minute}` }],
      });
    }
  }
  await tenant.call("push.v1.PusherService/Push", { series });
}

function frameOf(frame: string) {
  if (frame.startsWith("0x")) return { name: "", address: Number(frame) };
  if (frame.startsWith("runtime.")) return { name: frame, file: "/usr/local/go/src/runtime/mgc.go" };
  return { name: `main.${frame}`, file: `/app/${frame}.go`, line: 7 };
}

/** Pushes 40 minutes up to now, in the middle of which version 2 becomes 30% slower. */
export function pushSlowRelease(tenant: Tenant, service: string): Promise<void> {
  return pushHistory(tenant, {
    service,
    startMs: Date.now() - 41 * MINUTE_MS,
    toMinute: 40,
    at: (minute) => (minute < 20 ? { version: "1", costs: USUAL } : { version: "2", costs: SLOW }),
  });
}
