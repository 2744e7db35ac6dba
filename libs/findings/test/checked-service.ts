import {
  type Aggregate,
  isGauge,
  type LabeledUsage,
  type LineTree,
  measureUsage,
  type TimeGrid,
} from "@hearth/analysis";
import { aggregateStepMs, finalInstanceGroups, InstanceGrouper } from "@hearth/analysis/aggregate-layout";
import { sum } from "@hearth/analysis/statistics";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { withRecords } from "../src/checks/decode-record.ts";
import {
  type ChangeOptions,
  type DetectedChanges,
  type CheckRecord,
  chooseSides,
  compareAggregates,
  type ComparedSelection,
  type DueCheck,
  finishScan,
  listFindings,
  reportChanges,
  type ServiceFinding,
} from "../src/index.ts";
import { conclude, instanceGrid } from "../src/checks/conclude.ts";
import { mapSides, totalOf } from "../src/regressions/row-table.ts";
import { AggregateBuilder } from "./aggregate-builder.ts";
import { CPU } from "./simulated-service.ts";

/** Describes one minute of one pod. `costs` holds the value of each function. */
export interface PodMinute {
  readonly version?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly costs: Readonly<Record<string, number>>;
}

/** One minute of one pod, as nodes of a tree. */
export interface Profile extends Pick<Aggregate, "labels" | "nodes" | "values"> {
  readonly timeMs: number;
}

export interface Fleet {
  readonly tree: LineTree;
  readonly profilesAt: (minute: number) => readonly Profile[];
}

/** Describes a service from minute 0 on. It returns undefined while a pod sends nothing. */
export type Script = (minute: number, pod: number) => PodMinute | undefined;

/** Minute 0 is a full hour, well after the epoch. */
export const START_MS = 1000 * 3_600_000;
const POD_COUNT = 4;

const isLasting = ({ type }: CheckRecord): boolean => type === "regression" || type === "lineage";

export function scriptedFleet(script: Script, podCount = POD_COUNT): Fleet {
  const builder = new AggregateBuilder();
  const main = builder.childOf(0, ["main.main", "/app/main.go", 1]);
  const profileOf = (minute: number, pod: number): Profile | [] => {
    const { version, labels, costs = {} } = script(minute, pod) ?? {};
    const nodes = Object.keys(costs).map((name) =>
      builder.childOf(main, [`main.${name}`, "/app/main.go", 7]),
    );
    const all = { pod: `pod-${pod}`, ...(version && { version }), ...labels };
    return nodes.length > 0
      ? { labels: all, timeMs: START_MS + minute * MINUTE_MS, nodes, values: Object.values(costs) }
      : [];
  };
  const known: Profile[][] = [];
  return {
    tree: builder.tree,
    profilesAt: (minute) =>
      (known[minute] ??= Array.from({ length: podCount }, (_, pod) => profileOf(minute, pod)).flat()),
  };
}

/** Plays the query frontend for one service: it runs the due checks, and keeps their results. */
export class CheckedService {
  fleet: Fleet;
  /** The checks that have run, oldest first. */
  readonly log: DueCheck[] = [];
  readonly acceptedVersions = new Set<string>();
  readonly #profileTypeId: string;
  #records: CheckRecord[] = [];

  constructor(source: Script | Fleet, profileTypeId = CPU) {
    this.fleet = "tree" in source ? source : scriptedFleet(source);
    this.#profileTypeId = profileTypeId;
  }

  /** Examines the 360 steps before a minute, without running any checks. */
  detectChanges(endMinute: number, stepMinutes = 1, options: Partial<ChangeOptions> = {}): DetectedChanges {
    const endMs = START_MS + endMinute * MINUTE_MS;
    const stepMs = stepMinutes * MINUTE_MS;
    const grid = { startMs: (Math.ceil(endMs / stepMs) - 360) * stepMs, stepMs, stepCount: 360 };
    const profiles = this.#profiles({ labelSelector: "", start: grid.startMs, end: endMs });
    const usages = usagesBy("version", profiles, grid).map(({ labels: { version }, ...usage }) => ({
      ...usage,
      labels: { service_name: "shop", ...(version && { version }) },
    }));
    const defaults = {
      periodSteps: 180,
      matchers: [],
      serviceName: "",
      maxServices: 0,
      includePoints: false,
      scanIntervalMs: 30 * MINUTE_MS,
      acceptedVersions: () => this.acceptedVersions,
    };
    const all = { ...defaults, grid, endMs, profileTypeId: this.#profileTypeId, ...options };
    return reportChanges(usages, all, () => this.#records);
  }

  /** Detects changes and runs checks until none is due, and keeps the regressions. */
  refresh(endMinute: number, stepMinutes = 1): DetectedChanges {
    for (let round = 0; round < 6; round++) {
      const detection = this.detectChanges(endMinute, stepMinutes);
      for (const due of detection.due) this.#run(due);
      if (detection.due.length > 0) continue;
      for (const { records } of detection.regressions)
        this.#records = [...this.#records.filter((record) => !isLasting(record)), ...records.map(stored)];
      return detection;
    }
    throw new Error(`checks are still due at minute ${endMinute}`);
  }

  /** Refreshes every few minutes, as the monitor does. */
  follow(fromMinute: number, toMinute: number, everyMinutes: number): DetectedChanges {
    for (let minute = fromMinute; minute < toMinute; minute += everyMinutes) this.refresh(minute);
    return this.refresh(toMinute);
  }

  findings(minute: number): ServiceFinding[] {
    const subject = { serviceName: "shop", profileTypeId: this.#profileTypeId };
    const regressions = this.#records.flatMap((record) =>
      record.type === "regression" ? { ...subject, record } : [],
    );
    return listFindings(regressions, START_MS + minute * MINUTE_MS);
  }

  /** Forgets the results of checks, as a change of the setting for own code does. */
  forgetChecks(): void {
    this.#records = this.#records.filter(isLasting);
  }

  /** Marks the known scans as having read incomplete data. */
  spoilScans(): void {
    this.#records = this.#records.map((record) =>
      record.type === "scan" ? { ...record, isIncomplete: true } : record,
    );
  }

  #run(due: DetectedChanges["due"][number]): void {
    const { check, isRetrospective } = due;
    const record = this.#resultOf(due);
    const isReplaced = ({ type, key, timeMs }: CheckRecord): boolean =>
      !isRetrospective && type === check.type && key === check.key && timeMs === check.timeMs;
    this.#records = [...this.#records.filter((known) => !isReplaced(known)), stored(record)];
    this.log.push(due);
  }

  #resultOf({ check, profileTypeId }: DetectedChanges["due"][number]): CheckRecord {
    const { tree } = this.fleet;
    const options = { profileTypeId, isGauge: isGauge(profileTypeId) };
    if (check.type === "scan") {
      const aggregates = aggregatesOf(this.#profiles(check.side), (options.isGauge ? 1 : 5) * MINUTE_MS);
      return finishScan(check, { tree, aggregates }, options);
    }
    const grid = instanceGrid(check);
    const instances = mapSides(check, (side) => usagesBy("pod", this.#profiles(side), grid));
    const chosen = chooseSides({ ...check, profileTypeId }, instances, grid);
    const findings = chosen.pairs.map((pair) => {
      const stepMs = aggregateStepMs(
        Math.max(pair.a.end - pair.a.start, pair.b.end - pair.b.start),
        options.isGauge,
      );
      const profiles = mapSides(pair, (side) => this.#profiles(side));
      const aggregates = mapSides(profiles, (own) => aggregatesOf(own, stepMs));
      const levels = mapSides(
        profiles,
        (own, side) => totalOf(aggregates[side]) / new Set(own.map(({ timeMs }) => timeMs)).size,
      );
      const facts = { totalChange: levels.b / levels.a - 1, version: check.drift?.version };
      return compareAggregates({ tree, ...aggregates, ...options }, { ...options, ...facts });
    });
    return conclude(check, chosen, findings);
  }

  #profiles({ labelSelector, start, end }: ComparedSelection): Profile[] {
    const matchers = [...labelSelector.matchAll(/,(\w+)=~?"([^"]*)"/gu)];
    const [first = 0, last = 0] = [start, end].map((ms) =>
      Math.max(0, Math.ceil((ms - START_MS) / MINUTE_MS)),
    );
    return Array.from({ length: last - first }, (_, i) => this.fleet.profilesAt(first + i))
      .flat()
      .filter(({ labels }) =>
        matchers.every(([, name, values]) => values!.split("|").includes(labels[name!] ?? "")),
      );
  }
}

function usagesBy(name: string, profiles: readonly Profile[], grid: TimeGrid): LabeledUsage[] {
  return Array.from(Map.groupBy(profiles, ({ labels }) => labels[name]).values(), (own) => {
    const series = Array.from(Map.groupBy(own, ({ labels }) => labels["pod"]).values(), (ofPod) => ({
      timesMs: ofPod.map(({ timeMs }) => timeMs),
      totals: ofPod.map(({ values }) => sum(values)),
    }));
    return { labels: own[0]!.labels, ...measureUsage(series, grid, MINUTE_MS) };
  });
}

function aggregatesOf(profiles: readonly Profile[], stepMs: number): Aggregate[] {
  const instances = new InstanceGrouper();
  const provisional = ({ labels }: Profile): number => instances.groupOf(labels["pod"]!);
  const instanceGroups = finalInstanceGroups(profiles.map(provisional));
  const placeOf = (profile: Profile) => ({
    instanceGroup: instanceGroups.get(provisional(profile))!,
    startMs: Math.floor(profile.timeMs / stepMs) * stepMs,
  });
  return Array.from(
    Map.groupBy(profiles, (profile) => JSON.stringify(placeOf(profile))).values(),
    (group) => {
      const sums = new Map<number, number>();
      for (const { nodes, values } of group)
        for (let i = 0; i < nodes.length; i++) sums.set(nodes[i]!, (sums.get(nodes[i]!) ?? 0) + values[i]!);
      return {
        labels: {},
        ...placeOf(group[0]!),
        profileCount: group.length,
        nodes: [...sums.keys()],
        values: [...sums.values()],
      };
    },
  );
}

/** Passes a record through its stored form, which must accept whatever the checks produce. */
function stored(record: CheckRecord): CheckRecord {
  const json = JSON.stringify(record);
  const [decoded] = withRecords([{ json }]);
  if (!decoded) throw new Error(`the record cannot be stored: ${json}`);
  return decoded.record;
}
