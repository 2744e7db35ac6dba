import { type LabeledUsage, measureUsage } from "@hearth/analysis";

import { type ChangeOptions, type ChangeReport, reportChanges } from "../src/index.ts";
import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";

export const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
export const HEAP = "memory:inuse_space:bytes:space:bytes";

/** Six hours that start at time 0. */
export const GRID = { startMs: 0, stepMs: MINUTE_MS, stepCount: 360 };

export interface ServiceSketch {
  readonly name?: string;
  readonly podCount?: number;
  readonly intervalMs?: number;
  /**
   * The relative standard deviation of a single profile's total. The load also drifts randomly,
   * with about a third of this deviation.
   */
  readonly noise?: number;
  /** Returns a pod's value per second, or 0 while the pod is down. */
  readonly level?: (minute: number, pod: number) => number;
  /** The factor for all levels. By default, they are in cores. */
  readonly unit?: number;
  readonly version?: (minute: number, pod: number) => string;
}

/** Simulates profiles with wandering load, sampling noise, outliers, jitter and lost uploads. */
export function simulate(sketch: ServiceSketch, seed = 1): LabeledUsage[] {
  const {
    name = "shop",
    podCount = 3,
    intervalMs = 30_000,
    noise = 0.1,
    level = () => 1,
    unit = 1e9,
    version = () => "1",
  } = sketch;
  const random = seededRandom(seed);
  const normal = (): number => 2 * (random.next() + random.next() + random.next() - 1.5);
  let wander = 0;
  const load = Array.from(
    { length: GRID.stepCount },
    () => (wander = 0.95 * wander + (noise / 10) * normal()),
  );
  return Array.from({ length: podCount }, (_, pod) => {
    const profiles = [];
    for (let timeMs = random.next() * intervalMs; timeMs < GRID.stepCount * MINUTE_MS; timeMs += intervalMs) {
      const minute = timeMs / MINUTE_MS;
      const luck = random.next() / noise;
      const factor =
        Math.exp(load[Math.floor(minute)]! + noise * normal()) * (luck < 0.05 ? 0 : luck < 0.1 ? 3 : 1);
      const total = (level(minute, pod) * unit * factor * intervalMs) / 1000;
      if (total > 0)
        profiles.push({ timeMs: timeMs + 2000 * noise * normal(), total, version: version(minute, pod) });
    }
    return Array.from(
      Map.groupBy(profiles, (profile) => profile.version),
      ([version, own]) => ({
        labels: { service_name: name, version },
        ...measureUsage(
          [{ timesMs: own.map(({ timeMs }) => timeMs), totals: own.map(({ total }) => total) }],
          GRID,
          intervalMs,
        ),
      }),
    );
  }).flat();
}

/** @param pathOf - the call path that has a type's rise, or none if the rise is spread evenly. */
export function report(
  usages: readonly LabeledUsage[],
  options: Partial<ChangeOptions> = {},
  pathOf: (profileTypeId: string) => readonly string[] = () => [],
): ChangeReport {
  const defaults = {
    grid: GRID,
    periodSteps: 180,
    endMs: GRID.stepCount * MINUTE_MS,
    profileTypeId: CPU,
    matchers: [],
    scanIntervalMs: 30 * MINUTE_MS,
    serviceName: "",
    maxServices: 0,
    includePoints: true,
  };
  const first = reportChanges(usages, { ...defaults, ...options }, () => []);
  if (first.dueForReport.length === 0) return first.report;
  return reportChanges(usages, { ...defaults, ...options }, (subject) =>
    first.dueForReport
      .filter((due) => due.serviceName === subject.serviceName && due.profileTypeId === subject.profileTypeId)
      .map(({ check, profileTypeId }) => {
        const frames = pathOf(profileTypeId);
        const line = frames.length > 0 && { line: { functionName: frames.at(-1)!, file: "", line: 0 } };
        return { ...check, callPath: { frames, isEven: !line }, ...line };
      }),
  ).report;
}

export function during(start: number, end: number, inside: number): (minute: number) => number {
  return (minute) => (minute >= start && minute < end ? inside : 1);
}

export const daily = (minute: number): number => 1 + 0.5 * Math.cos(((minute + 180) / 1440) * 2 * Math.PI);
const isRolledOut = (minute: number, pod: number): boolean => minute >= 230 + 14 * pod;

export const ROLLOUT = {
  level: (minute, pod) => (isRolledOut(minute, pod) ? 1.5 : 1),
  version: (minute, pod) => (isRolledOut(minute, pod) ? "2" : "1"),
} satisfies ServiceSketch;

/** Situations, and the events that each one should yield in the notation of {@link summarize}. */
export const SCENARIOS: readonly (readonly [name: string, events: string, ServiceSketch])[] = [
  ["steady load", "", {}],
  ["one very noisy instance", "", { podCount: 1, noise: 0.4 }],
  ["a profile every 7 minutes", "", { intervalMs: 7 * MINUTE_MS }],
  ["the evening", "", { level: daily }],
  ["waves", "", { level: (minute) => 1 + 0.3 * Math.sin(minute / 18) }],
  ["an outage", "", { level: during(200, 260, 0) }],
  ["rolling restarts", "", { level: (minute, pod) => during(240 + 3 * pod, 243 + 3 * pod, 0)(minute) }],
  [
    "warm-up after a restart",
    "",
    { level: (minute) => during(240, 244, 0)(minute) * during(244, 249, 3)(minute) },
  ],
  ["a scheduled job", "", { level: (minute) => during(40, 50, 2)(minute % 90) }],
  ["a harmless release in the evening", "", { level: daily, version: ROLLOUT.version }],
  ["a rise of 5%", "", { level: during(250, 360, 1.05) }],
  ["a small rise 5 minutes ago", "", { level: during(355, 360, 1.3) }],
  ["a doubling 3 minutes ago", "spike", { level: during(357, 360, 2) }],
  ["a rise of 40%", "up", { level: during(250, 360, 1.4) }],
  ["a fall of 25%", "down", { level: during(250, 360, 0.75) }],
  [
    "a rise 25 minutes ago, in the evening",
    "up",
    { level: (minute) => daily(minute) * during(335, 360, 1.6)(minute) },
  ],
  [
    "a rise in a service 20 minutes old",
    "up",
    { level: (minute) => during(0, 340, 0)(minute) * during(350, 360, 2)(minute) },
  ],
  ["a slow rollout", "up with 2", ROLLOUT],
  ["a slow rollout without versions", "up", { level: ROLLOUT.level }],
  [
    "a rollback",
    "up with 2 (over), down with 1 (over)",
    { level: during(200, 280, 2), version: (minute) => String(during(200, 280, 2)(minute)) },
  ],
  ["a spike", "spike (over)", { level: during(300, 310, 3) }],
  ["an incident of an hour", "up (over)", { level: during(240, 300, 2) }],
];

export function summarize({ services }: ChangeReport): string {
  return services
    .flatMap(({ events }) => events)
    .map(({ type, totalChange, coincidingRelease: release, isOver }) => {
      const kind = type === "spike" ? type : totalChange > 0 ? "up" : "down";
      return `${kind}${release ? ` with ${release.version}` : ""}${isOver ? " (over)" : ""}`;
    })
    .join(", ");
}
