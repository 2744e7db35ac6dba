/* Finds the anomalies of one service in each of its types and workloads. */
import { isWaiting, type LabeledUsage, mergeUsage, type TimeGrid, type Usage } from "@hearth/analysis";
import { largest, mean, median, present, sum } from "@hearth/analysis/statistics";
import { commonTypeId, isGauge } from "@hearth/labels/known-types";

import type { ChangeEvent } from "../changes/change-report.ts";
import type { Rollout } from "../changes/releases.ts";
import { isPartOf, type Workload } from "../changes/workloads.ts";
import { CPU_TIME, kindOf } from "../checked-types.ts";
import { ANOMALY, MIN_SILENCE_MS } from "../thresholds.ts";
import { withPlaces } from "./incidents.ts";
import { byInstance, currentLevelsOf, type Lifetime, lifetimeOf, withoutWarmUps } from "./lifetimes.ts";
import { findInEndpoints, findInInstances, type PlacedAnomaly } from "./places.ts";
import { findInTotal, type TotalChanges } from "./totals.ts";

/** The usages of services by instance and by endpoint. Groups may repeat. */
export interface PlaceUsages {
  /** It may be coarser and shorter than the grid of the totals. */
  readonly grid: TimeGrid;
  readonly instances: readonly LabeledUsage[];
  readonly endpoints: readonly LabeledUsage[];
}

/** One workload in one profile type. */
export interface Subject {
  readonly profileTypeId: string;
  readonly workload: Workload;
  readonly usage: Usage;
}

/**
 * A service's types tell about each other. For example, a process sends no profile of locks while
 * nobody waits, so only its CPU profiles show that it was running.
 */
export class ServiceAnomalies {
  readonly #grid: TimeGrid;
  readonly #places: PlaceUsages;
  readonly #placesByType: Record<"instances" | "endpoints", ReadonlyMap<string, LabeledUsage[]>>;
  readonly #defaultTypeId: string;
  readonly #load: readonly number[] | undefined;
  readonly #lifetime: Lifetime;
  readonly #latest: Usage;
  readonly #instanceLifetimes: ReadonlyMap<string, Lifetime>;

  /**
   * @param usages - the service's totals in all types.
   * @param defaultTypeId - the type of the usages that have no `__profile_type__` label.
   */
  constructor(usages: readonly LabeledUsage[], grid: TimeGrid, places: PlaceUsages, defaultTypeId: string) {
    this.#grid = grid;
    this.#places = places;
    this.#defaultTypeId = defaultTypeId;
    const byType = (all: readonly LabeledUsage[]) => Map.groupBy(all, (usage) => this.#typeOf(usage));
    this.#placesByType = { instances: byType(places.instances), endpoints: byType(places.endpoints) };
    this.#latest = largest(usages, ({ lastMs }) => lastMs)!;
    const own = this.#lifetimeOf(usages, grid);
    const hasCpu = usages.some((usage) => kindOf(this.#typeOf(usage)) === CPU_TIME);
    this.#load = hasCpu ? own.levels : undefined;
    // The first instances have no past that their warm-up could rise from, and need all their points.
    const openingMs = Math.min(...usages.map(({ firstMs }) => firstMs)) + ANOMALY.minRiseMs;
    const afterOpening = (each: Lifetime): Lifetime => ({
      ...each,
      startsMs: each.startsMs.filter((ms) => ms > openingMs),
    });
    this.#instanceLifetimes = new Map(
      Array.from(byInstance(places.instances), ([key, parts]) => [
        key,
        afterOpening(this.#lifetimeOf(parts, places.grid)),
      ]),
    );
    const instances = [...this.#instanceLifetimes.values()];
    const startsMs = (instances.length > 0 ? instances : [afterOpening(own)]).flatMap(
      (each) => each.startsMs,
    );
    const counts = Array.from(
      { length: places.grid.stepCount },
      (_, step) => instances.filter(({ levels }) => levels[step]! >= 0).length,
    );
    this.#lifetime = {
      levels: own.levels,
      startsMs: startsMs.sort((a, b) => a - b),
      instanceCount: median(counts.filter(Boolean)) || 1,
    };
  }

  get placesGrid(): TimeGrid {
    return this.#places.grid;
  }

  /** @param trend - how all services move together. Without it, only clear rises are found. */
  inTotal(
    subject: Subject,
    rollouts: readonly Rollout[],
    trend: readonly number[] | undefined,
  ): TotalChanges {
    const { usage, profileTypeId } = subject;
    const kind = seriesKindOf(profileTypeId, this.#grid);
    const levels = currentLevelsOf(
      usage,
      this.#grid,
      kind.isGauge,
      kind.isSparse ? this.#lifetime : undefined,
    );
    const plainLevels = this.#withoutWarmUps(subject, levels, this.#grid);
    const { intervalMs, counts } = usage;
    return findInTotal({
      ...kind,
      levels,
      plainLevels,
      counts,
      intervalMs,
      rollouts,
      trend,
      load: this.#load,
    });
  }

  /** Gives the events of a total their places, and adds the anomalies that only places show. */
  locate(subject: Subject, events: readonly ChangeEvent[]): (ChangeEvent | PlacedAnomaly)[] {
    const { grid } = this.#places;
    const [instances, endpoints] = [this.#partsOf(subject, "instances"), this.#partsOf(subject, "endpoints")];
    if (instances.length === 0) return [...events];
    const kind = seriesKindOf(subject.profileTypeId, grid);
    const anomalies = {
      instances: findInInstances(instances, this.#instanceLifetimes, kind),
      endpoints: endpoints.length > 0 ? findInEndpoints(endpoints, this.#totalOf(subject, kind), kind) : [],
    };
    const weight = kind.isGauge ? 1 / this.#lifetime.instanceCount : 1;
    return withPlaces(events, anomalies, { stepMs: grid.stepMs, weight });
  }

  /** Returns when a workload sent its last profile, or undefined if it may still run at `nowMs`. */
  stopOf({ usage, profileTypeId }: Subject, nowMs: number): number | undefined {
    const { lastMs, intervalMs } = isWaiting(profileTypeId) ? this.#latest : usage;
    // A profile arrives only after its interval, and a restart may take a few minutes.
    const silenceMs = Math.max(2 * MIN_SILENCE_MS, 3 * intervalMs);
    return nowMs - lastMs > silenceMs + intervalMs ? Math.ceil(lastMs + intervalMs) : undefined;
  }

  /** Returns a workload's total on the grid of its places. */
  #totalOf(subject: Subject, { grid, isSparse }: ReturnType<typeof seriesKindOf>) {
    const usage = mergeUsage(this.#partsOf(subject, "instances"), grid);
    const lifetimes = [...this.#instanceLifetimes.values()];
    const running = usage.sums.map((_, step) => mean(lifetimes.map(({ levels }) => levels[step]!)));
    const levels = currentLevelsOf(usage, grid, false, isSparse ? { levels: running } : undefined);
    return { levels, plainLevels: this.#withoutWarmUps(subject, levels, grid), sums: usage.sums };
  }

  #partsOf({ profileTypeId, workload }: Subject, by: "instances" | "endpoints"): LabeledUsage[] {
    return (this.#placesByType[by].get(profileTypeId) ?? []).filter((usage) => isPartOf(workload, usage));
  }

  /**
   * Blanks the warm-ups in a total. Autoscaling adds instances during an incident, so we keep the
   * steps in which the young instances are known to need no more than the others.
   */
  #withoutWarmUps(subject: Subject, levels: readonly number[], grid: TimeGrid): readonly number[] {
    // A young process has less memory, which is no rise.
    if (isGauge(subject.profileTypeId)) return levels;
    const plain = withoutWarmUps(levels, this.#lifetime, grid);
    // The processes of a scheduled job are always young, so their warm-up is their usual level.
    const isYoungOften = this.#lifetime.startsMs.length > ANOMALY.routineCount * this.#lifetime.instanceCount;
    if (isYoungOften && present(plain).length < present(levels).length / 2) return levels;
    const { grid: own } = this.#places;
    if (own.stepMs !== grid.stepMs || this.#lifetime.startsMs.length === 0) return plain;
    const offset = (grid.startMs - own.startMs) / grid.stepMs;
    const instances = Array.from(byInstance(this.#partsOf(subject, "instances")), ([key, parts]) => {
      const { sums } = mergeUsage(parts, own);
      return { sums, warm: withoutWarmUps(sums, this.#instanceLifetimes.get(key)!, own) };
    });
    return plain.map((level, step) => {
      if (!Number.isNaN(level)) return level;
      const others = present(instances.map(({ warm }) => warm[step + offset] || NaN)).sort((a, b) => a - b);
      // A single one may be the leader.
      const usual = others.length > 1 ? others[(others.length - 1) >> 1]! : NaN;
      const young = instances.filter(({ warm }) => Number.isNaN(warm[step + offset]));
      const excess = sum(young.map(({ sums }) => Math.max(0, sums[step + offset]! - usual)));
      const total = sum(instances.map(({ sums }) => sums[step + offset]!));
      return excess < ANOMALY.minShare * total ? levels[step]! : NaN;
    });
  }

  /** Uses CPU time if there is any, and else another type whose profiles come regularly. */
  #lifetimeOf(usages: readonly LabeledUsage[], grid: TimeGrid): Lifetime {
    const rankOf = (id: string): number => (kindOf(id) === CPU_TIME ? 0 : isWaiting(id) ? 2 : 1);
    const byType = Map.groupBy(usages, (usage) => this.#typeOf(usage));
    const [typeId, parts] = [...byType].sort(([a], [b]) => rankOf(a) - rankOf(b))[0]!;
    return lifetimeOf(parts.length > 1 ? mergeUsage(parts, grid) : parts[0]!, grid, isGauge(typeId));
  }

  #typeOf({ labels }: LabeledUsage): string {
    return commonTypeId(labels["__profile_type__"] ?? this.#defaultTypeId);
  }
}

function seriesKindOf(profileTypeId: string, grid: TimeGrid) {
  const minRise = kindOf(profileTypeId)?.minRise ?? 0;
  return { grid, minRise, isGauge: isGauge(profileTypeId), isSparse: isWaiting(profileTypeId) };
}
