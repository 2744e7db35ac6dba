import { isGauge, measureUsage } from "@hearth/analysis";

import {
  type ChangeOptions,
  type ChangeReview,
  type CheckRecord,
  compareCells,
  type DueCheck,
  finishScan,
  listFindings,
  reportChanges,
  type ServiceFinding,
  type Side,
} from "../src/index.ts";
import { CellBuilder } from "./cell-builder.ts";
import { CPU, MINUTE_MS } from "./simulated-service.ts";

/** Describes one minute of one pod. `costs` holds the value of each function. */
export interface PodMinute {
  readonly version?: string;
  readonly costs: Readonly<Record<string, number>>;
}

/** Describes a service from minute 0 on. It returns undefined while a pod sends nothing. */
export type Script = (minute: number, pod: number) => PodMinute | undefined;

/** Minute 0 is a full hour, well after the epoch. */
export const START_MS = 1000 * 3_600_000;
const POD_COUNT = 4;

const isLasting = ({ type }: CheckRecord): boolean => type === "regression" || type === "lineage";

/** Plays the query frontend for one service: it runs the due checks, and keeps their results. */
export class CheckedService {
  script: Script;
  /** The checks that have run, oldest first. */
  readonly log: DueCheck[] = [];
  readonly acceptedVersions = new Set<string>();
  readonly #profileTypeId: string;
  #records: CheckRecord[] = [];

  constructor(script: Script, profileTypeId = CPU) {
    this.script = script;
    this.#profileTypeId = profileTypeId;
  }

  /** Reviews the 360 steps before a minute, without running any checks. */
  review(endMinute: number, stepMinutes = 1, options: Partial<ChangeOptions> = {}): ChangeReview {
    const endMs = START_MS + endMinute * MINUTE_MS;
    const stepMs = stepMinutes * MINUTE_MS;
    const grid = { startMs: (Math.ceil(endMs / stepMs) - 360) * stepMs, stepMs, stepCount: 360 };
    const profiles = this.#profiles({ start: grid.startMs, end: endMs });
    const usages = Array.from(
      Map.groupBy(profiles, ({ version }) => version),
      ([version, own]) => {
        const series = Array.from(Map.groupBy(own, ({ pod }) => pod).values(), (ofPod) => ({
          timesMs: ofPod.map(({ timeMs }) => timeMs),
          totals: ofPod.map(({ costs }) => Object.values(costs).reduce((sum, cost) => sum + cost)),
        }));
        return {
          labels: { service_name: "shop", ...(version && { version }) },
          ...measureUsage(series, grid, MINUTE_MS),
        };
      },
    );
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

  /** Reviews and runs checks until none is due, and keeps the regressions. */
  refresh(endMinute: number, stepMinutes = 1): ChangeReview {
    for (let round = 0; round < 6; round++) {
      const review = this.review(endMinute, stepMinutes);
      for (const due of review.due) this.#run(due);
      if (review.due.length > 0) continue;
      for (const { records } of review.regressions)
        this.#records = [...this.#records.filter((record) => !isLasting(record)), ...records];
      return review;
    }
    throw new Error(`checks are still due at minute ${endMinute}`);
  }

  /** Refreshes every few minutes, as the monitor does. */
  follow(fromMinute: number, toMinute: number, everyMinutes: number): ChangeReview {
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

  #run(due: DueCheck): void {
    const { check, profileTypeId, isRetrospective } = due;
    const builder = new CellBuilder();
    const options = { profileTypeId, isGauge: isGauge(profileTypeId) };
    const cellsOf = (side: Side) => {
      const stepMs = (options.isGauge ? 1 : 5) * MINUTE_MS;
      const selected = this.#profiles(side).filter(
        ({ version = "" }) => version === (side.version ?? version),
      );
      const groups = Map.groupBy(selected, ({ timeMs, pod }) => `${Math.floor(timeMs / stepMs)} ${pod}`);
      return Array.from(groups.values(), (group) =>
        builder.cell(
          group.flatMap(({ costs }) =>
            Object.entries(costs).map(
              ([name, cost]) =>
                [
                  [
                    ["main.main", "/app/main.go", 1],
                    [`main.${name}`, "/app/main.go", 7],
                  ],
                  cost,
                ] as const,
            ),
          ),
          {
            slot: group[0]!.pod,
            startMs: Math.floor(group[0]!.timeMs / stepMs) * stepMs,
            profileCount: group.length,
          },
        ),
      );
    };
    const { tree } = builder;
    const record =
      check.type === "scan"
        ? finishScan(check, { tree, cells: cellsOf(check.side) }, options)
        : {
            ...check,
            finding: compareCells(
              { tree, a: cellsOf(check.a), b: cellsOf(check.b), ...options },
              { ...options, totalChange: 0, version: check.drift?.version },
            ),
          };
    const isReplaced = ({ type, key, timeMs }: CheckRecord): boolean =>
      !isRetrospective && type === check.type && key === check.key && timeMs === check.timeMs;
    this.#records = [...this.#records.filter((known) => !isReplaced(known)), record];
    this.log.push(due);
  }

  #profiles({ start, end }: { start: number; end: number }) {
    const profiles = [];
    for (
      let minute = Math.max(0, Math.ceil((start - START_MS) / MINUTE_MS));
      START_MS + minute * MINUTE_MS < end;
      minute++
    ) {
      for (let pod = 0; pod < POD_COUNT; pod++) {
        const work = this.script(minute, pod);
        if (work) profiles.push({ ...work, pod, timeMs: START_MS + minute * MINUTE_MS });
      }
    }
    return profiles;
  }
}
