/*
 * Builds fleets from real recordings, plants a peak in them, and asks which label value holds it.
 * Each profile is a recorded upload, so the pods and endpoints scatter as they really did.
 *
 *   node libs/findings/test/planted-peaks.ts [first seed]
 */
import { sum } from "@hearth/analysis/statistics";
import { measureUsage } from "@hearth/analysis/usage";
import { type Random, seededRandom } from "@hearth/runtime";

import { choosePeriods, gridAround, type Period } from "../src/difference/periods.ts";
import { locatePeak } from "../src/index.ts";
import { loadPrograms } from "./rollouts/programs.ts";

interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly timesMs: number[];
  readonly totals: number[];
}

const INTERVAL_MS = 15_000;
const RANGE = { startMs: 0, endMs: 30 * 60_000 };
const FLEETS = 200;
const programs = loadPrograms();

/** Counts the planted values that were ranked first, and the even rises in which one was named. */
export function countOutcomes(firstSeed: number): { found: number; falselyNamed: number } {
  const seeds = Array.from({ length: FLEETS }, (_, i) => firstSeed + i);
  return {
    found: seeds.filter((seed) => isRight(seededRandom(seed), false)).length,
    falselyNamed: seeds.filter((seed) => !isRight(seededRandom(seed + FLEETS), true)).length,
  };
}

function isRight(random: Random, isEven: boolean): boolean {
  const fleet = fleetOf(random);
  const startMs = 60_000 * pick([5, 10, 15, 20], random);
  const window = { startMs, endMs: startMs + 60_000 * pick([1, 2, 3, 5, 8], random) };
  const name = pick(["pod", "pod", "node", "zone", "endpoint"], random);
  const { labels } = pick(
    fleet.filter((series) => series.labels[name]),
    random,
  );
  const planted = fleet.filter((series) => isEven || series.labels[name] === labels[name]);
  const costOf = (some: readonly Series[]): number => sum(some.map((series) => totalIn(series, window)));
  const growth = ((0.2 + 0.8 * random.next()) * costOf(fleet)) / costOf(planted);
  for (const { timesMs, totals } of planted)
    for (const [i, timeMs] of timesMs.entries()) totals[i]! *= 1 + growth * overlap(timeMs, window);

  const [first] = explain(fleet, window);
  if (isEven || !first) return isEven && !first;
  // A pod that is alone on its node counts the same as that node.
  const isPlanted = new Set(planted);
  return fleet.every((series) => first.values.includes(series.labels[first.name]!) === isPlanted.has(series));
}

function fleetOf(random: Random): Series[] {
  const { endpointTotals } = pick(programs, random);
  return Array.from({ length: pick([3, 4, 6, 12, 30, 100], random) }, (_, pod) => {
    const [size, phaseMs] = [0.5 + random.next(), Math.floor(INTERVAL_MS * random.next())];
    const timesMs = Array.from({ length: RANGE.endMs / INTERVAL_MS }, (_, i) => phaseMs + i * INTERVAL_MS);
    const uploads = timesMs.map(() => pick(endpointTotals, random));
    const node = pod >> 1;
    const labels = {
      pod: `p${pod}`,
      node: `n${node}`,
      zone: `z${node % 3}`,
      shard: `s${pod % 5}`,
      env: "prod",
    };
    return uploads[0]!.map((_, endpoint) => ({
      labels: { ...labels, ...(endpoint > 0 && { endpoint: `e${endpoint}` }) },
      timesMs,
      totals: uploads.map((upload) => size * upload[endpoint]!),
    }));
  }).flat();
}

function explain(fleet: readonly Series[], window: Period) {
  const grid = gridAround(RANGE, window);
  const periods = choosePeriods(measureUsage(fleet, grid, INTERVAL_MS), { grid, window, isGauge: false })!;
  const sideOf = (period: Period) => {
    const totals = fleet.map((series) => totalIn(series, period));
    const presence = { sharedCount: 0, profileCount: 1, firstMs: period.startMs };
    const tallies = fleet.flatMap(({ labels }, i) =>
      Object.entries(labels).map(([name, value]) => ({ name, value, total: totals[i]!, ...presence })),
    );
    const level = (1000 * sum(totals)) / (period.endMs - period.startMs);
    return { tallies, total: sum(totals), level, intervalMs: INTERVAL_MS };
  };
  return locatePeak(periods, { a: sideOf(periods.a), b: sideOf(periods.b) }, true).labels;
}

function totalIn({ timesMs, totals }: Series, period: Period): number {
  return sum(totals.map((total, i) => total * overlap(timesMs[i]!, period)));
}

function overlap(timeMs: number, { startMs, endMs }: Period): number {
  return Math.max(0, Math.min(endMs, timeMs + INTERVAL_MS) - Math.max(startMs, timeMs)) / INTERVAL_MS;
}

function pick<Item>(items: readonly Item[], random: Random): Item {
  return items[Math.floor(items.length * random.next())]!;
}

if (import.meta.main)
  process.stdout.write(`${JSON.stringify(countOutcomes(Number(process.argv[2] ?? 0)))}\n`);
