// Small services for the situations that the shop lacks. Each one has an hour of history, and
// changes after half an hour.
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { buildPprof } from "@hearth/testing";

import { pushProfiles } from "../../demo/push.ts";
import { type ScheduledProfile } from "../../demo/shop/shop.ts";
import { NOW_UNIX_MS } from "./harness/index.ts";

/** The cost of each stack in one profile. Semicolons separate callers from callees. */
export type Costs = Readonly<Record<string, number>>;

export interface SmallService {
  readonly name: string;
  /** @param minute - from -30 to 29. */
  readonly costsAt?: (minute: number) => Costs;
  /**
   * By default, version 2 replaces version 1 at minute 0. An empty version leaves out the label.
   */
  readonly versionAt?: (minute: number) => string;
  readonly isHeap?: boolean;
  /** The first minute that has a profile. */
  readonly fromMinute?: number;
}

export const STEADY: Costs = { parse: 20, price: 20, rank: 20, render: 20, validate: 10, log: 10 };

/** One service for each verdict, named after it. */
export const VERDICT_SERVICES: readonly SmallService[] = [
  { name: "slower", costsAt: changeTo({ ...STEADY, validate: 40 }) },
  { name: "leak", isHeap: true, costsAt: (minute) => ({ ...STEADY, remember: 1 + 4 * Math.max(0, minute) }) },
  { name: "faster", costsAt: changeTo({ ...STEADY, price: 2 }) },
  { name: "unchanged" },
  {
    name: "uniform",
    costsAt: changeTo({ parse: 30, price: 30, rank: 30, render: 30, validate: 15, log: 15 }),
  },
  {
    name: "mix",
    costsAt: changeTo(
      { ...STEADY, "pay;sign": 32, "pay;book": 32 },
      { ...STEADY, "pay;sign": 8, "pay;book": 8 },
    ),
  },
  { name: "moved", costsAt: changeTo({ ...STEADY, price: 0, quote: 20 }) },
  { name: "unclear", costsAt: changeTo({ parse: 20, a: 30, b: 30, c: 20 }) },
  { name: "too_early", versionAt: (minute) => (minute < 26 ? "1" : "2") },
];

export function changeTo(after: Costs, before = STEADY): (minute: number) => Costs {
  return (minute) => (minute < 0 ? before : after);
}

/** Pushes profiles with the types and labels of the Node.js SDK. */
export async function pushSmallServices(url: string, services: readonly SmallService[]): Promise<void> {
  const minutes = Array.from({ length: 60 }, (_, index) => index - 30);
  await pushProfiles(
    url,
    services.flatMap((service) =>
      minutes
        .filter((minute) => minute >= (service.fromMinute ?? -30))
        .map((minute) => profileOf(service, minute)),
    ),
  );
}

function profileOf(service: SmallService, minute: number): ScheduledProfile {
  const { name, isHeap, costsAt = () => STEADY, versionAt = () => (minute < 0 ? "1" : "2") } = service;
  const unixMs = NOW_UNIX_MS + (minute - 30) * MINUTE_MS;
  const profiler = isHeap ? "memory" : "wall";
  const version = versionAt(minute);
  const labels = {
    __name__: profiler,
    __delta__: "false",
    service_name: name,
    "otel.scope.name": "com.grafana.pyroscope/nodejs",
    ...(version && { version }),
  };
  const pprof = buildPprof({
    sampleTypes: [isHeap ? ["inuse_space", "bytes"] : ["cpu", "nanoseconds"]],
    periodType: isHeap ? ["inuse_space", "bytes"] : ["wall", "nanoseconds"],
    durationNanos: isHeap ? 0 : MINUTE_MS * 1e6,
    samples: Object.entries(costsAt(minute)).map(([stack, cost]) => ({
      stack: [
        ...stack
          .split(";")
          .toReversed()
          .map((fn) => ({ name: fn, file: `/app/${fn}.js`, line: 42 })),
        { name: "handle", file: "/app/server.js", line: 7 },
      ],
      values: [Math.round(cost * (isHeap ? 1e6 : 6e8))],
    })),
    timeNanos: BigInt(unixMs) * 1_000_000n,
  });
  return { service: name, profiler, unixMs, generate: () => ({ labels, pprof }) };
}
