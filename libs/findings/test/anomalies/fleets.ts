/*
 * Generates fleets of ten services over three hours, with or without an incident. Each profile's
 * total is a scripted level times the scatter of a real program, taken in runs from its recording.
 */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

import { type LabeledUsage, measureUsage } from "@hearth/analysis";
import { mean } from "@hearth/analysis/statistics";
import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { CPU, GRID, HEAP } from "../simulated-service.ts";

/** The range of an instance's usual level is in the type's unit, per second for a rate. */
export const TYPES = {
  cpu: { id: CPU, levels: [0.1e9, 1e9] },
  allocations: { id: "memory:alloc_space:bytes:space:bytes", levels: [5e6, 100e6] },
  waiting: { id: "mutex:delay:nanoseconds:contentions:count", levels: [0.2e9, 2e9] },
  heap: { id: HEAP, levels: [50e6, 500e6] },
  goroutines: { id: "goroutine:goroutine:count:goroutine:count", levels: [50, 500] },
} as const;

export type TypeName = keyof typeof TYPES;

export interface IncidentKind {
  readonly type: TypeName;
  readonly place: "one instance" | "new instance" | "endpoint" | "all";
  readonly shape: "step" | "ramp";
  readonly phase: "going on" | "over";
}

/** The levels are those of the place without scatter, and without routines such as a job. */
export interface Truth {
  readonly serviceName: string;
  /** The instance or the endpoint, or undefined for the whole service. */
  readonly placeValue: string | undefined;
  readonly startMinute: number;
  readonly before: number;
  readonly after: number;
  /** If a job runs during the incident, the highest level includes it. */
  readonly afterWithJob: number;
}

export interface GeneratedFleet {
  /** The totals by service, type and instance. */
  readonly instances: readonly LabeledUsage[];
  readonly endpoints: readonly LabeledUsage[];
  readonly truth: Truth | undefined;
}

/** The totals of consecutive profiles, by type and program. */
const RECORDINGS = JSON.parse(
  gunzipSync(readFileSync(new URL("../recorded-totals.json.gz", import.meta.url))).toString(),
) as Record<TypeName, Record<string, number[]>>;

const [FIRST_MINUTE, LAST_MINUTE] = [180, 360];
const INTERVAL_MINUTES = 0.25;
const ENDPOINTS = ["/search", "/cart", "/login"];

class Dice {
  readonly #random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  between(least: number, most: number): number {
    return least + (most - least) * this.#random.next();
  }

  integer(least: number, most: number): number {
    return Math.floor(this.between(least, most + 1));
  }

  chance(probability: number): boolean {
    return this.#random.next() < probability;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.integer(0, items.length - 1)]!;
  }
}

/** One process. A restart ends it, and begins another, which may have the same name. */
interface Process {
  readonly name: string;
  readonly size: number;
  readonly from: number;
  readonly until: number;
}

/** Returns the factor by which an incident raises its place's level at a time. */
type Course = (minute: number) => number;

/** The first service has the incident, if one is given. */
export function generateFleet(seed: number, kind?: IncidentKind): GeneratedFleet {
  const dice = new Dice(seed);
  const timeOfDay = dice.between(0, 1440);
  const services = Array.from({ length: 10 }, (_, i) => {
    for (;;) {
      const service = new Service(`service-${i}`, dice, timeOfDay, i === 0 ? kind : undefined);
      // A falling load can keep an incident from doubling the level.
      if (!service.truth || service.truth.after >= 2 * service.truth.before) return service;
    }
  });
  const usages = services.flatMap((service) => service.usages());
  const { endpoints = [], instances = [] } = Object.groupBy(usages, ({ labels }) =>
    labels["endpoint"] ? "endpoints" : "instances",
  );
  return { instances, endpoints, truth: services[0]!.truth };
}

class Service {
  readonly truth: Truth | undefined;
  readonly #name: string;
  readonly #dice: Dice;
  readonly #processes: Process[];
  /** The traffic in each minute, which follows the time of day and also wanders. */
  readonly #load: readonly number[];
  readonly #levels: Record<TypeName, number>;
  readonly #warmUp: { readonly factor: number; readonly minutes: number };
  readonly #job: (minute: number, process: Process) => number;
  readonly #sawtooth: { readonly height: number; readonly minutes: number };
  /** The share of the first endpoint, or 0 if the service has no such label. */
  readonly #endpointShare: number;
  readonly #incident: (IncidentKind & { course: Course; victim: string | undefined }) | undefined;

  constructor(name: string, dice: Dice, timeOfDay: number, kind: IncidentKind | undefined) {
    this.#name = name;
    this.#dice = dice;
    this.#processes = scheduleProcesses(dice, dice.integer(3, 10));
    this.#load = loadOf(dice, timeOfDay);
    this.#levels = Object.fromEntries(
      Object.entries(TYPES).map(([type, { levels }]) => [type, dice.between(levels[0], levels[1])]),
    ) as Record<TypeName, number>;
    this.#warmUp = { factor: dice.between(2, 5), minutes: dice.between(1, 3) };
    this.#job = jobOf(dice);
    this.#sawtooth = { height: dice.chance(0.4) ? dice.between(0.3, 0.67) : 0, minutes: dice.between(3, 20) };
    this.#endpointShare = kind?.place === "endpoint" || dice.chance(0.3) ? dice.between(0.2, 0.6) : 0;
    if (!kind) return;

    const { start, top, course } = courseOf(dice, kind);
    const lasting = this.#processes.filter(({ from, until }) => from < FIRST_MINUTE && until > LAST_MINUTE);
    if (kind.place === "new instance" || (kind.place === "one instance" && lasting.length === 0)) {
      const from = kind.place === "new instance" ? start : -Infinity;
      lasting.splice(0, Infinity, { name: "added", size: 1, from, until: Infinity });
      this.#processes.push(lasting[0]!);
    }
    const victim = kind.place.endsWith("instance") ? dice.pick(lasting) : undefined;
    this.#incident = { ...kind, course, victim: victim?.name };
    const levelAt = (minute: number): number => {
      const running = victim ? [victim] : this.#running(minute);
      const levels = running.map((process) => this.#steadyLevel(kind.type, process, minute));
      const share = kind.place === "endpoint" ? this.#endpointShare : 1;
      return share * mean(levels) * (isGauge(kind.type) ? 1 : running.length);
    };
    const withJob = (minute: number): number => {
      const own = victim ? [victim] : this.#running(minute);
      const job = isGauge(kind.type) ? 0 : mean(own.map((process) => this.#job(minute, process)));
      return levelAt(minute) * (course(minute) + job);
    };
    const lastMinutes = kind.phase === "over" ? top - start : 3;
    this.truth = {
      serviceName: name,
      placeValue: kind.place === "endpoint" ? ENDPOINTS[0] : victim?.name,
      startMinute: start,
      before: levelAt(start),
      after: levelAt(top) * course(top),
      afterWithJob: Math.max(
        ...Array.from({ length: Math.ceil(lastMinutes) }, (_, ago) => withJob(top - ago)),
      ),
    };
  }

  usages(): LabeledUsage[] {
    return (Object.keys(TYPES) as TypeName[]).flatMap((type) => {
      const labels = { service_name: this.#name, __profile_type__: TYPES[type].id };
      const recording = this.#dice.pick(Object.values(RECORDINGS[type]));
      const series = this.#processes.map((process) => this.#profiles(type, process, recording));
      const usageOf = (own: typeof series, endpoint?: number) =>
        measureUsage(
          own.map(({ timesMs, totals }) => ({
            timesMs,
            totals: totals.map((each) => (endpoint === undefined ? each[0]! + each[1]! : each[endpoint]!)),
          })),
          GRID,
          INTERVAL_MINUTES * MINUTE_MS,
        );
      const hasEndpoints = this.#endpointShare > 0 && !isGauge(type);
      return [
        ...Array.from(
          Map.groupBy(series, ({ name }) => name),
          ([pod, own]) => ({ labels: { ...labels, pod }, ...usageOf(own) }),
        ),
        ...(hasEndpoints ? [0, 1] : []).map((i) => ({
          labels: { ...labels, endpoint: ENDPOINTS[i]! },
          ...usageOf(series, i),
        })),
      ];
    });
  }

  /** Each total has two parts: that of the first endpoint, and the rest. */
  #profiles(type: TypeName, process: Process, recording: readonly number[]) {
    const scatters = [scatterOf(this.#dice, recording), scatterOf(this.#dice, recording)];
    const incident = this.#incident?.type === type ? this.#incident : undefined;
    const isHit = incident && (incident.victim ?? process.name) === process.name;
    const phase = this.#dice.between(0, 1);
    const first = Math.max(process.from, FIRST_MINUTE + this.#dice.between(0, INTERVAL_MINUTES));
    const [timesMs, totals] = [[] as number[], [] as number[][]];
    const share = isGauge(type) ? 0 : this.#endpointShare;
    const seconds = isGauge(type) ? 1 : INTERVAL_MINUTES * 60;
    const last = Math.min(process.until, LAST_MINUTE) - INTERVAL_MINUTES;
    for (let minute = first; minute < last; minute += INTERVAL_MINUTES) {
      const steady = seconds * this.#steadyLevel(type, process, minute);
      const routine = this.#routineFactor(type, process, minute, phase);
      const extra = isHit ? incident.course(minute) - 1 : 0;
      const rest = incident?.place === "endpoint" ? routine : routine + extra;
      timesMs.push(minute * MINUTE_MS);
      totals.push([
        steady * share * (routine + extra) * scatters[0]!(),
        steady * (1 - share) * rest * scatters[1]!(),
      ]);
    }
    return { name: process.name, timesMs, totals };
  }

  #running(minute: number): Process[] {
    return this.#processes.filter(({ from, until }) => from <= minute && minute < until);
  }

  /** The running instances share the traffic by their sizes, and each has a fixed part too. */
  #steadyLevel(type: TypeName, { size }: Process, minute: number): number {
    const capacityAt = (time: number): number =>
      this.#running(time).reduce((sum, each) => sum + each.size, 0);
    const traffic = (this.#load[Math.floor(minute)]! * capacityAt(FIRST_MINUTE)) / capacityAt(minute);
    const fixedShare = type === "heap" ? 0.9 : type === "goroutines" ? 0.5 : 0.1;
    return this.#levels[type] * size * (fixedShare + (1 - fixedShare) * traffic);
  }

  #routineFactor(type: TypeName, process: Process, minute: number, phase: number): number {
    const youth = Math.exp((process.from - minute) / this.#warmUp.minutes);
    if (type === "goroutines") return 1 - youth / 2;
    if (type !== "heap") return 1 + (this.#warmUp.factor - 1) * youth + this.#job(minute, process);
    const garbage = this.#sawtooth.height * (((minute / this.#sawtooth.minutes + phase) % 1) - 0.5);
    return (1 - 0.7 * Math.sqrt(youth)) * (1 + garbage);
  }
}

function isGauge(type: TypeName): boolean {
  return type === "heap" || type === "goroutines";
}

/** Some services have a larger leader, restart one instance or all, or scale out or in. */
function scheduleProcesses(dice: Dice, count: number): Process[] {
  const leaderSize = dice.chance(0.3) ? dice.between(2, 3) : 1;
  const restart = dice.pick(["none", "none", "one", "all"]);
  const [restartMinute, spacing, keepsNames] = [
    dice.between(200, 355),
    dice.between(0.5, 3),
    dice.chance(0.5),
  ];
  const added = dice.chance(0.4) ? dice.integer(Math.max(3 - count, -3), Math.min(10 - count, 3)) : 0;
  const scalingMinute = dice.between(200, 355);
  return Array.from({ length: Math.max(count, count + added) }, (_, i): Process[] => {
    const process = {
      name: `pod-${i}`,
      size: (i === 0 ? leaderSize : 1) * dice.between(0.9, 1.1),
      from: i < count ? -Infinity : scalingMinute,
      until: i < count + added ? Infinity : scalingMinute,
    };
    const stop = restartMinute + i * spacing;
    const restarts = restart === "all" || (restart === "one" && i === count % 3);
    if (!restarts || stop < process.from + 2 || stop + 3 > Math.min(process.until, LAST_MINUTE))
      return [process];
    const name = keepsNames ? process.name : `${process.name}-next`;
    return [
      { ...process, until: stop },
      { ...process, name, from: stop + dice.between(0.5, 1.5) },
    ];
  }).flat();
}

function loadOf(dice: Dice, timeOfDay: number): number[] {
  const [amplitude, offset] = [dice.between(0.1, 0.6), dice.between(-60, 60)];
  let wander = 0;
  return Array.from({ length: LAST_MINUTE + 1 }, (_, minute) => {
    wander = 0.95 * wander + dice.between(-0.015, 0.015);
    return (1 + amplitude * Math.sin(((minute + timeOfDay + offset) / 1440) * 2 * Math.PI)) * (1 + wander);
  });
}

/** Returns the extra level of a scheduled job, as a multiple of the usual one. */
function jobOf(dice: Dice): (minute: number, process: Process) => number {
  if (!dice.chance(0.3)) return () => 0;
  const period = dice.pick([15, 30, 60]);
  const [offset, length, height] = [dice.between(0, period), dice.between(2, period / 5), dice.between(1, 3)];
  const runsEverywhere = dice.chance(0.5);
  return (minute, { name }) =>
    (minute + offset) % period < length && (runsEverywhere || name.startsWith("pod-0")) ? height : 0;
}

/** `top` is the time of the incident's present or highest level. */
function courseOf(dice: Dice, { place, shape, phase }: IncidentKind) {
  const factor = dice.between(2, 6);
  const ramp = shape === "ramp" ? dice.between(10, 60) : 0;
  // Nothing can tell a new instance that is costly from one that warms up, until it has had the time.
  const least = place === "new instance" ? 15 : 3;
  const length = Math.max(
    least,
    ramp + (phase === "over" ? dice.between(3, 40) : dice.chance(0.5) ? 0 : dice.between(0, 80)),
  );
  const end = phase === "over" ? dice.between(FIRST_MINUTE + 30 + length, LAST_MINUTE - 5) : LAST_MINUTE;
  const start = end - length;
  const course: Course = (minute) =>
    minute < start || minute >= end ? 1 : 1 + (factor - 1) * Math.min(1, (minute - start) / ramp || 1);
  return { start, top: end - 0.01, course };
}

/** Returns a source of factors around 1. It reads runs of eight profiles from a recording. */
function scatterOf(dice: Dice, recording: readonly number[]): () => number {
  const average = mean(recording);
  let [index, left] = [0, 0];
  return () => {
    if (left-- === 0) [index, left] = [dice.integer(0, recording.length - 1), 7];
    return recording[index++ % recording.length]! / average;
  };
}
