import type { LabelTotalsReport, TimeGrid } from "@hearth/analysis";

import { query, type Scope } from "../queries.ts";
import { grafanaDividesByStep } from "./grafana-rule.ts";
import type { Period } from "./truth.ts";

/** The first is Grafana's shortest step, and the second is no multiple of any upload interval. */
const GRAFANA_STEPS_SECONDS = [15, 25, 60];
/** This is imported by a variable, because the UI's sources need the browser's types to compile. */
const FETCH_CHART = "../../../../ui/src/chart/fetch-chart.ts";

/** The numbers that a person sees in one place. Rates are per second, and a gap is NaN. */
export interface View {
  readonly name: string;
  readonly isPerInstance?: boolean;
  /** Our own views leave idle threads out of wall time, and Grafana's include them. */
  readonly hidesIdleThreads?: boolean;
  readonly points: readonly (Period & { readonly value: number })[];
}

export interface ViewedType {
  readonly profileType: string;
  readonly isLevel: boolean;
  /** Marks a level that Grafana is known to divide by the step, so the check multiplies it again. */
  readonly isDrawnAsRate?: boolean;
}

interface ChartModule {
  fetchChart(request: object, signal: AbortSignal): Promise<{ grid: TimeGrid; overall: number[] }>;
}

/** Returns what Grafana and our UI show of the steps that lie entirely within `steady`. */
export async function fetchViews(
  scope: Scope,
  type: ViewedType,
  steady: Period,
  signal: AbortSignal,
): Promise<View[]> {
  const views = await Promise.all(
    GRAFANA_STEPS_SECONDS.map((step) => fetchGrafana(scope, type, step, signal)),
  );
  return [...views, ...(await fetchUi(scope, type, steady, signal))].flatMap(({ points, ...view }) => {
    const within = points.filter(({ fromMs, toMs }) => fromMs >= steady.fromMs && toMs <= steady.toMs);
    // For rare uploads, the UI's steps are so long that a short run may not contain a whole one.
    const isCoarse = points.some(({ fromMs, toMs }) => 2 * (toMs - fromMs) > steady.toMs - steady.fromMs);
    return within.length === 0 && isCoarse ? [] : { ...view, points: within };
  });
}

export async function fetchTotals(
  scope: Scope,
  signal: AbortSignal,
  profileTypeId = "",
): Promise<LabelTotalsReport> {
  const method = "hearth.v1.AnalysisService/GetLabelTotals";
  return (await query(
    scope,
    method,
    { labelSelector: selectorOf(scope), profileTypeId },
    signal,
  )) as LabelTotalsReport;
}

/** Grafana names no aggregation, and decides by the type's ID whether to divide by the step. */
async function fetchGrafana(
  scope: Scope,
  type: ViewedType,
  step: number,
  signal: AbortSignal,
): Promise<View> {
  const request = { profileTypeID: type.profileType, labelSelector: selectorOf(scope), step };
  const { series } = (await query(scope, "querier.v1.QuerierService/SelectSeries", request, signal)) as {
    series?: { points?: { timestamp: string; value?: number }[] }[];
  };
  const values = new Map(series?.[0]?.points?.map(({ timestamp, value = 0 }) => [Number(timestamp), value]));
  const isDivided = grafanaDividesByStep(type.profileType) && !type.isDrawnAsRate;
  const points = [];
  for (let toMs = scope.startUnixMs; toMs <= scope.endUnixMs; toMs += step * 1000) {
    const drawn = (values.get(toMs) ?? NaN) / (isDivided ? step : 1);
    // A rate that Grafana leaves undivided is read as the amount in one step.
    const value = type.isLevel || isDivided ? drawn : drawn / step;
    points.push({ fromMs: toMs - step * 1000, toMs, value });
  }
  return { name: `Grafana at ${step} s`, points };
}

/** Loads the headline number and the chart as the page of a service does. */
async function fetchUi(scope: Scope, type: ViewedType, steady: Period, signal: AbortSignal): Promise<View[]> {
  const { profileTypes } = await fetchTotals(
    { ...scope, startUnixMs: steady.fromMs, endUnixMs: steady.toMs },
    signal,
    type.profileType,
  );
  const usage = profileTypes.find(({ profileTypeId }) => profileTypeId === type.profileType);
  if (!usage) return [{ name: "UI", points: [] }];
  const { intervalMs, coveredMs, level } = usage;
  const range = { fromMs: scope.startUnixMs, toMs: scope.endUnixMs };
  const selection = { typeId: type.profileType, selector: selectorOf(scope), ...range };
  const ui = (await import(FETCH_CHART)) as ChartModule;
  using _ = actAsBrowser(scope);
  const request = { selection, splitBy: "", intervalMs, coveredMs, nowMs: range.toMs + intervalMs };
  const { grid, overall } = await ui.fetchChart(request, signal);
  const points = overall.map((value, i) => {
    const fromMs = grid.startMs + i * grid.stepMs;
    return { fromMs, toMs: fromMs + grid.stepMs, value };
  });
  const kind = { isPerInstance: type.isLevel, hidesIdleThreads: true };
  return [
    { name: "UI chart", ...kind, points },
    { name: "UI number", ...kind, points: [{ ...steady, value: level }] },
  ];
}

/** The UI relies on the browser to resolve its paths and to add credentials. */
function actAsBrowser({ url, token }: Scope): Disposable {
  const original = globalThis.fetch;
  globalThis.fetch = (path, init) => {
    const headers = new Headers(init?.headers);
    headers.set("authorization", `Bearer ${token}`);
    return original(new URL(path, url), { ...init, headers });
  };
  return { [Symbol.dispose]: () => void (globalThis.fetch = original) };
}

function selectorOf({ service }: Scope): string {
  return `{service_name="${service}"}`;
}
