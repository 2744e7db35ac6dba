/* Stores profiles as they are at each stage of their life, and asks every view about a range. */
import { kindOfLevel, rollupPeriodOf, type TimeSpan } from "@hearth/block";
import { CLIENT_ACCEPT } from "@hearth/reports/text/api";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";

import { START_MS } from "../../../services/query-frontend/test/fakes.ts";
import { storeBlocks } from "../long-ranges/bucket.ts";
import { CALM, CLUSTER } from "../long-ranges/fleet.ts";
import { openWorld } from "../long-ranges/world.ts";
import { CPU, HEAP } from "./fleet.ts";

export const ORIGIN_MS = Math.floor(START_MS / HOUR_MS - 6) * HOUR_MS;

export const STAGES = {
  segments: { level: 0, blockMs: 4 * MINUTE_MS, rolledUpHours: [] },
  blocks: { level: 2, blockMs: 50 * MINUTE_MS, rolledUpHours: [] },
  rollups: { level: 2, blockMs: 50 * MINUTE_MS, rolledUpHours: [0, 1, 2, 3] },
  downsampled: { level: 5, blockMs: 24 * HOUR_MS, rolledUpHours: [] },
};

export type World = ReturnType<typeof openWorld>;

/** The budget is tiny, so queries read sums and subsamples wherever there are any. */
export async function worldOf(rows: readonly RowSketch[], stage: keyof typeof STAGES): Promise<World> {
  const { level, blockMs, rolledUpHours } = STAGES[stage];
  const byBlock = Map.groupBy(rows, ({ timeMs }) => Math.floor((timeMs - ORIGIN_MS) / blockMs));
  const stored = await storeBlocks(
    Array.from(byBlock.values(), (own) => ({ level, rows: own })),
    rolledUpHours.map((hour) => rollupPeriodOf(kindOfLevel(8), ORIGIN_MS + hour * HOUR_MS)!),
  );
  return openWorld(stored, CLUSTER, () => CALM);
}

export function requestOf(profileTypeId: string, { startMs, endMs }: TimeSpan) {
  return { profileTypeId, labelSelector: "{}", start: BigInt(startMs), end: BigInt(endMs) };
}

/**
 * Returns the CPU seconds of a range according to each view.
 *
 * @param seconds - the time that rates should have been divided by.
 */
export async function cpuViews(
  world: World,
  range: TimeSpan,
  seconds: number,
): Promise<Record<string, number>> {
  const { analysis } = world;
  const request = requestOf(CPU, range);
  const all = await commonViews(world, request);
  const history = await analysis.getFunctionHistory({ ...request, functionNames: ["main"] });
  const nanos = {
    "Grafana's chart": sum(await pointsOf(world, CPU, range, { stepCount: 10 })),
    "our chart": sum(await pointsOf(world, CPU, range, { stepCount: 10, isOwn: true })),
    "chart by pod": sum(await pointsOf(world, CPU, range, { stepCount: 1, groupBy: ["pod"] })),
    "function's chart": history.functions[0]!.total,
    headline: seconds * (all.usage?.level ?? 0),
    "list of pods": seconds * sum(all.pods.map(({ level }) => level)),
    "flame graph": all.graphTotal,
    "list of services": seconds * all.serviceLevel,
    functions: seconds * 1e9 * all.functionsAmount,
    "side A": seconds * all.compared.a!.level,
    "side B": all.compared.b!.total,
    rule: all.recorded,
  };
  return Object.fromEntries(Object.entries(nanos).map(([view, value]) => [view, value / 1e9]));
}

/** Returns the mean heap in a range according to each view. Some instance must run throughout. */
export async function heapViews(world: World, range: TimeSpan) {
  const all = await commonViews(world, requestOf(HEAP, range));
  const { level, total } = all.usage!;
  return {
    inAll: {
      "Grafana's chart": sum(await pointsOf(world, HEAP, range, { stepCount: 10 })) / 10,
      functions: all.functionsAmount,
      rule: all.recorded,
    },
    perInstance: {
      "our chart": sum(await pointsOf(world, HEAP, range, { stepCount: 100, isOwn: true })) / 100,
      headline: level,
      "flame graph": (level * all.graphTotal) / total,
      "list of services": all.serviceLevel,
      "side A": all.compared.a!.level,
      "side B": all.compared.b!.level,
    },
  };
}

export async function pointsOf(
  { querier }: World,
  profileTypeID: string,
  { startMs, endMs }: TimeSpan,
  { stepCount, isOwn = false, groupBy = [] }: { stepCount: number; isOwn?: boolean; groupBy?: string[] },
): Promise<number[]> {
  const stepMs = (endMs - startMs) / stepCount;
  const [start, end] = [BigInt(startMs + stepMs - Number(isOwn)), BigInt(endMs - Number(isOwn))];
  const { series } = await querier.selectSeries(
    // The server rounds a step down to milliseconds.
    { profileTypeID, labelSelector: "{}", start, end, step: (stepMs + 0.5) / 1000, groupBy },
    { headers: isOwn ? { accept: CLIENT_ACCEPT } : {} },
  );
  return series.flatMap(({ points }) => points.map(({ value }) => value));
}

/** Returns the views that are off by more than `share`, with their ratios to `wanted`. */
export function outliers(views: Record<string, number>, wanted: number, share = 0.01): [string, number][] {
  return Object.entries(views)
    .filter(([, value]) => !(Math.abs(value - wanted) <= share * wanted))
    .map(([view, value]) => [view, value / wanted]);
}

export function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0);
}

async function commonViews({ analysis }: World, request: ReturnType<typeof requestOf>) {
  const { profileTypes, labels } = await analysis.getLabelTotals(request);
  const { services } = await analysis.listChanges({ ...request, skipChecks: true });
  return {
    usage: profileTypes.find(({ profileTypeId }) => profileTypeId === request.profileTypeId),
    pods: labels.find(({ name }) => name === "pod")?.values ?? [],
    graphTotal: (await analysis.analyzeProfile(request)).total,
    serviceLevel: sum(services.map(({ level }) => level)),
    functionsAmount: (await analysis.listTopFunctions(request)).totalAmount,
    compared: await analysis.compareProfiles({ ...request, a: request, b: request }),
    // This is the query of a recording rule.
    recorded: (await analysis.getGroupTotals(request)).groups[0]?.total ?? 0,
  };
}
