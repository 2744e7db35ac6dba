import { HOUR_MS } from "@hearth/runtime/time-units";
import { expect, it } from "@jest/globals";
import fc from "fast-check";
import { dueTimes, latestInterval } from "./cadence.ts";

const draws = fc
  .sample(fc.noBias(fc.nat(9999)), { seed: 1, numRuns: 30_011 })
  .map((number) => number / 10_000);

interface Uploads {
  readonly intervalMs: number;
  /** The time of each worker's first profile. */
  readonly phasesMs: readonly number[];
  readonly jitterMs?: number;
  readonly lostShare?: number;
}

function timesOf({ intervalMs, phasesMs, jitterMs = 0, lostShare = 0 }: Uploads): Float64Array {
  let drawn = 0;
  const draw = (): number => draws[drawn++ % draws.length]!;
  const timesMs: number[] = [];
  for (const phaseMs of phasesMs) {
    for (let timeMs = phaseMs; timeMs < HOUR_MS; timeMs += intervalMs)
      if (draw() >= lostShare) timesMs.push(Math.round(timeMs + jitterMs * draw()));
  }
  return Float64Array.from(timesMs).sort();
}

/**
 * Returns the mean number of profiles that are current in each step, apart from the first and last.
 */
function holding(timesMs: Float64Array, stepMs: number): number[] {
  const dueMs = dueTimes(timesMs)!;
  return Array.from({ length: HOUR_MS / stepMs - 2 }, (_, step) => {
    const [fromMs, toMs] = [(step + 1) * stepMs, (step + 2) * stepMs];
    const overlapsMs = timesMs.map((timeMs, i) =>
      Math.max(0, Math.min(toMs, dueMs[i]!) - Math.max(fromMs, timeMs)),
    );
    return overlapsMs.reduce((sum, ms) => sum + ms) / stepMs;
  });
}

const apart = (count: number, distanceMs: number): number[] =>
  Array.from({ length: count }, (_, i) => i * distanceMs);
const anywhere = (count: number): number[] => draws.slice(-count).map((share) => 15_000 * share);

it.each<[string, Uploads]>([
  ["one process", { intervalMs: 15_000, phasesMs: [0] }],
  ["a fast process", { intervalMs: 1000, phasesMs: [0], jitterMs: 100 }],
  ["a slow process", { intervalMs: 300_000, phasesMs: [0] }],
  ["an unpunctual process", { intervalMs: 15_000, phasesMs: [0], jitterMs: 5000 }],
  ["forked workers", { intervalMs: 10_000, phasesMs: apart(4, 3), jitterMs: 50 }],
  ["many forked workers", { intervalMs: 10_000, phasesMs: apart(64, 50), jitterMs: 50 }],
  ["forked workers that lose uploads", { intervalMs: 10_000, phasesMs: apart(8, 3), lostShare: 0.02 }],
  ["workers that started one by one", { intervalMs: 10_000, phasesMs: apart(4, 2000), jitterMs: 100 }],
  ["two replicas", { intervalMs: 15_000, phasesMs: [0, 7000], jitterMs: 100 }],
  ["five replicas that lose uploads", { intervalMs: 15_000, phasesMs: anywhere(5), lostShare: 0.02 }],
  ["twenty replicas", { intervalMs: 15_000, phasesMs: anywhere(20), jitterMs: 200 }],
  ["a hundred replicas", { intervalMs: 15_000, phasesMs: anywhere(100), jitterMs: 50 }],
])("as many profiles are current as there are senders: %s", (_, uploads) => {
  const counts = holding(timesOf(uploads), uploads.lostShare ? 600_000 : 15_000);
  expect(Math.min(...counts) / uploads.phasesMs.length).toBeGreaterThan(0.95);
  expect(Math.max(...counts) / uploads.phasesMs.length).toBeLessThan(1.05);
});

it.each([
  [
    "an extra profile at a restart",
    [...apart(100, 15_000), ...apart(141, 15_000).map((ms) => ms + 1_488_000)],
  ],
  ["a longer interval", [...apart(100, 15_000), ...apart(35, 60_000).map((ms) => ms + 1_500_000)]],
  ["a shorter interval", [...apart(27, 60_000), ...apart(132, 15_000).map((ms) => ms + 1_620_000)]],
])("one process stays one after %s", (_, timesMs) => {
  expect(new Set(holding(Float64Array.from(timesMs), 15_000))).toEqual(new Set([1]));
});

it.each([
  ["no profile", [], undefined],
  ["one burst", [0, 3, 6], undefined],
  ["two bursts", [0, 3, 10_000, 10_003], 10_000],
  ["a pause of a day", [0, 24 * HOUR_MS], undefined],
  ["every fifth upload lost", apart(100, 15_000).filter((_, i) => i % 5 > 0), 15_000],
])("the interval of %s", (_, timesMs, want) => {
  expect(latestInterval(Float64Array.from(timesMs))).toBe(want);
});
