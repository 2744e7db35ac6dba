/** Compares estimates with exact results, and sets the exit code if they miss a target. */
import { errorOf } from "@hearth/analysis/estimate";
import { seededRandom } from "@hearth/runtime";

import {
  ANALYSIS,
  type QueryResponse,
  ask,
  CPU,
  EXACT,
  type FlameResponse,
  nodesOf,
  percent,
  QUERIER,
} from "../aging/ask.ts";
import { LENGTH_MS, PODS, SAMPLE_NANOS } from "./recordings.ts";

export interface Pushed {
  readonly startMs: number;
  readonly grownFunction: string;
}

interface Comparison {
  readonly a: { readonly total: number };
  readonly b: { readonly total: number };
  readonly finding: { readonly verdict: string };
  readonly functions: readonly {
    readonly name: string;
    readonly totalA?: number;
    readonly totalB?: number;
    readonly sameWorkChange?: number;
    readonly isSignificant?: true;
  }[];
}

const TYPES = [
  ["javac", CPU],
  ["heap", "memory:alloc_space:bytes:space:bytes"],
  ["heap", "memory:inuse_space:bytes:space:bytes"],
] as const;
const FILTERS = { all: "", region: ',region="region-1"', pod: ',pod="pod-7"' };
const CHANGES = new Set(["slower", "faster", "changed", "leak"]);
const EXPLAIN = { "x-hearth-explain": "true" };
/** A node that is too small for the exact graph counts as 0, which only makes its error larger. */
const EXACT_NODES = 2 ** 17;
const PROGRESS_STEP = 10;
const TARGETS = { withinBounds: 0.93, falseChanges: 0.01, foundChanges: 0.95 };

export class Checks {
  readonly #pushed: Pushed;
  readonly #exactGraphs = new Map<string, Map<string, number>>();
  readonly #random = seededRandom(1);
  readonly #counts = { comparisons: 0, falseChanges: 0, foundChanges: 0 };

  constructor(pushed: Pushed) {
    this.#pushed = pushed;
  }

  async flameGraphs(url: string, services: readonly string[]): Promise<void> {
    const { startMs: start } = this.#pushed;
    const method = `${QUERIER}/SelectMergeStacktraces`;
    for (const [service, profileTypeID] of TYPES.filter(([name]) => services.includes(name))) {
      for (const [filter, matcher] of Object.entries(FILTERS)) {
        const title = `${profileTypeID.split(":")[1]}, ${filter}`;
        const request = {
          profileTypeID,
          labelSelector: `{service_name="${service}",version="1"${matcher}}`,
          start,
          end: start + LENGTH_MS,
        };
        if (!this.#exactGraphs.has(title)) {
          const { body } = await ask<FlameResponse>(
            url,
            [method, { ...request, maxNodes: EXACT_NODES }],
            EXACT,
          );
          this.#exactGraphs.set(title, nodesOf(body));
        }
        checkBounds(title, await ask(url, [method, request], EXPLAIN), this.#exactGraphs.get(title)!);
      }
    }
  }

  /** Compares random halves of the pods, of which the second is first version 1 and then 2. */
  async comparisons(url: string, count: number): Promise<void> {
    let [falseChanges, foundChanges, shownChanges] = [0, 0, 0];
    for (let i = 1; i <= count; i++) {
      const ranks = Array.from({ length: PODS }, () => this.#random.next());
      const pods = [...ranks.keys()].sort((a, b) => ranks[a]! - ranks[b]!);
      const { finding, functions } = (await this.#compare(url, pods, "1")).body;
      if (CHANGES.has(finding.verdict) || functions.some(({ isSignificant }) => isSignificant))
        falseChanges++;
      const changed = await this.#compare(url, pods, "2");
      const grown = changed.body.functions.find(({ name }) => name === this.#pushed.grownFunction);
      if (grown?.isSignificant && grown.sameWorkChange! > 0) foundChanges++;
      if (grown && growsBeyondError(grown, changed)) shownChanges++;
      if (i < count && i % PROGRESS_STEP !== 0) continue;
      const share = percent((grown?.totalA ?? 0) / changed.body.a.total);
      console.log(
        `        ${i} comparisons: ${falseChanges} false changes, ${foundChanges} find the function with ${share}, ${shownChanges} show growth beyond the error; ${sourceOf(changed, true)}`,
      );
    }
    this.#counts.comparisons += count;
    this.#counts.falseChanges += falseChanges;
    this.#counts.foundChanges += foundChanges;
  }

  checkComparisons(): void {
    const { comparisons, falseChanges, foundChanges } = this.#counts;
    if (comparisons === 0) return;
    report(
      falseChanges <= TARGETS.falseChanges * comparisons,
      `${falseChanges} of ${comparisons} comparisons of equal halves report a change`,
    );
    report(
      foundChanges >= TARGETS.foundChanges * comparisons,
      `${foundChanges} of ${comparisons} find that ${this.#pushed.grownFunction} grew`,
    );
  }

  #compare(url: string, pods: readonly number[], versionOfB: string): Promise<QueryResponse<Comparison>> {
    const { startMs: start } = this.#pushed;
    const side = (half: readonly number[], version: string): object => ({
      labelSelector: `{service_name="javac",version="${version}",pod=~"pod-(${half.join("|")})"}`,
      start,
      end: start + LENGTH_MS,
    });
    const [a, b] = [side(pods.slice(0, PODS / 2), "1"), side(pods.slice(PODS / 2), versionOfB)];
    return ask(
      url,
      [
        `${ANALYSIS}/CompareProfiles`,
        { profileTypeId: CPU, a, b, isOtherCode: true, options: { maxNodes: 16 } },
      ],
      EXPLAIN,
    );
  }
}

function growsBeyondError(
  { totalA = 0, totalB = 0 }: Comparison["functions"][number],
  response: QueryResponse<Comparison>,
): boolean {
  const [{ a, b }, samplingInterval] = [response.body, samplingIntervalOf(response)];
  const error = Math.hypot(
    errorOf(totalA, samplingInterval) / a.total,
    errorOf(totalB, samplingInterval) / b.total,
  );
  return totalB / b.total - totalA / a.total > error;
}

function checkBounds(
  title: string,
  response: QueryResponse<FlameResponse>,
  exact: ReadonlyMap<string, number>,
): void {
  const [shown, samplingInterval] = [nodesOf(response.body), samplingIntervalOf(response)];
  const within = [...shown].filter(
    ([path, value]) => Math.abs(value - (exact.get(path) ?? 0)) <= errorOf(value, samplingInterval),
  );
  const [share, isTotalExact] = [within.length / shown.size, shown.get(";total") === exact.get(";total")];
  report(
    shown.size > 1 && isTotalExact && share >= TARGETS.withinBounds,
    `${title}: ${percent(share)} of ${shown.size} nodes within bounds, ${isTotalExact ? "exact" : "WRONG"} total; ${sourceOf(response, title.startsWith("cpu"))}`,
  );
}

function samplingIntervalOf({ warning = "" }: QueryResponse<unknown>): number {
  return Number(/sampling_interval=(\d+)/u.exec(warning)?.[1] ?? 0);
}

function sourceOf(response: QueryResponse<unknown>, isCpu: boolean): string {
  const samplingInterval = samplingIntervalOf(response);
  if (samplingInterval === 0) return "NOT AN ESTIMATE";
  const { plans } = JSON.parse(response.explanation!) as { plans: { datasets?: object }[] };
  const kinds = new Set(plans.flatMap(({ datasets = {} }) => Object.keys(datasets)));
  const size = isCpu
    ? `${Math.round(samplingInterval / SAMPLE_NANOS)} samples`
    : `${Math.round(samplingInterval / 1024)} KiB`;
  return `the sampling interval is ${size}, from ${[...kinds].join(" and ")}`;
}

function report(isMet: boolean, text: string): void {
  console.log(`${isMet ? "ok    " : "MISSED"}  ${text}`);
  if (!isMet) process.exitCode = 1;
}
