import { decodeUsage, oneStep, type SampleSelection, selectsSpans } from "@hearth/analysis/queries";
import { isGauge, mergeUsage } from "@hearth/analysis/usage";
import { InvalidArgumentError } from "@hearth/errors";
import type { ComparedSelection } from "@hearth/findings";
import {
  type Condition,
  conditionOf,
  instanceCondition,
  peersOf,
  selectorOf,
} from "@hearth/findings/peak-sides";
import { choosePeriods, gridAround, type Period } from "@hearth/findings/periods";
import { formatProfileType, parseProfileType, parseSelector } from "@hearth/labels";
import type { ExplainPeakRequest } from "@hearth/proto/hearth/v1";

import type { FindingsCall } from "../findings-call.ts";
import type { ExplanationTask } from "../tasks/analysis-responses.ts";
import { runTask } from "../tasks/run-task.ts";

/**
 * Fetches the inputs of `ExplainPeak`. Totals are enough to find the peak (side B), an ordinary
 * period to compare it with (side A), and the label values in which they differ. Samples are read
 * last, and only from the processes that account for the difference.
 *
 * @throws {InvalidArgumentError} if the window (the user's own choice of the peak) is empty, or not
 *   within the range, if the baseline is empty or has no window, or if the request selects a span
 *   or trace.
 */
export async function fetchPeakTask(
  request: ExplainPeakRequest,
  call: FindingsCall,
): Promise<ExplanationTask> {
  const selection = call.parseSelection(request);
  if (selectsSpans(selection.selector)) {
    throw new InvalidArgumentError(
      "a span or trace has no peak, because profiles don't record when it ran; remove its id from the selection",
    );
  }
  const profileTypeId = formatProfileType(parseProfileType(request.profileTypeId));
  const labelSelector = request.labelSelector || "{}";
  const task = { profileTypeId, labelSelector };
  const periods = await fetchPeriods(selection, request, call);
  if (!periods) return task;

  const fetchSide = async (period: Period) => {
    const side = during(period, selection);
    const query = {
      ...call.withProration(side),
      grid: oneStep(side.range),
      talliedType: profileTypeId,
    };
    const [usage, { divisorMs }] = await Promise.all([
      call.fetchUsage(query),
      call.fetchRateDuration(side.range),
    ]);
    return { ...usage, divisorMs };
  };
  const [a, b] = await Promise.all([fetchSide(periods.a), fetchSide(periods.b)]);
  const isSelected = request.windowEnd > 0n;
  const located = await runTask(call, "peak", { profileTypeId, periods, a, b, isSelected }, [
    ...a.reports,
    ...b.reports,
  ]);
  const filter = parseSelector(labelSelector);
  const newInstances = await findNewInstances(filter, { ...task, period: periods.a }, call);
  // Against an empty baseline, every label value would stand out.
  const peak = newInstances ? { ...located, labels: [], isUnusual: true } : located;
  if (!peak.isUnusual) return { ...task, peak };

  const narrowed = [...filter, ...peak.labels.map(conditionOf)];
  const newLabel = peak.labels.find(({ isNew, isSampleLabel }) => isNew && !isSampleLabel);
  const added = newInstances ?? (newLabel && conditionOf(newLabel));
  // A question about new instances is one about their peers, or else about those they replaced. A
  // question about the service stays one about its baseline.
  const times = newInstances ? [periods.b, periods.a] : [periods.a];
  const peers = added && (await findPeers(peersOf(narrowed, added), { ...task, times }, call));
  const selections = { a: peers ?? selectionOf(narrowed, periods.a), b: selectionOf(narrowed, periods.b) };
  const [inputs, prefixes] = await Promise.all([
    call.fetchComparison({
      profileTypeId,
      a: parsed(selections.a, profileTypeId, call),
      b: parsed(selections.b, profileTypeId, call),
    }),
    call.fetchOwnCodePrefixes(),
  ]);
  const sides = { selections, isAgainstPeers: peers !== undefined, divisorsMs: [a.divisorMs, b.divisorMs] };
  return { ...task, peak, inputs: { ...inputs, ...sides }, prefixes };
}

/** Returns the filter's condition on instances, if they missed most of the baseline. */
async function findNewInstances(
  filter: readonly Condition[],
  { profileTypeId, period }: { readonly profileTypeId: string; readonly period: Period },
  call: FindingsCall,
): Promise<Condition | undefined> {
  const instances = instanceCondition(filter);
  if (!instances) return undefined;
  // An endpoint that had no requests does not make its instance new.
  const own = [...filter.filter(({ name }) => name === "service_name"), instances];
  const firstMs = await fetchFirstMs(selectionOf(own, period), profileTypeId, call);
  return firstMs > (period.startMs + period.endMs) / 2 ? instances : undefined;
}

/** Selects the peers of new instances, during the first of `times` in which there were any. */
async function findPeers(
  peers: readonly Condition[],
  { profileTypeId, times }: { readonly profileTypeId: string; readonly times: readonly Period[] },
  call: FindingsCall,
): Promise<ComparedSelection | undefined> {
  for (const period of times) {
    const selection = selectionOf(peers, period);
    if (Number.isFinite(await fetchFirstMs(selection, profileTypeId, call))) return selection;
  }
  return undefined;
}

/** Returns the time of a selection's first profile, or Infinity if it has none. */
async function fetchFirstMs(selection: ComparedSelection, profileTypeId: string, call: FindingsCall) {
  const query = parsed(selection, profileTypeId, call);
  const { groups } = decodeUsage(await call.fetchUsage({ ...query, grid: oneStep(query.range) }));
  return Math.min(...groups.map(({ firstMs }) => firstMs));
}

function selectionOf(filter: readonly Condition[], { startMs, endMs }: Period): ComparedSelection {
  return { labelSelector: selectorOf(filter), start: startMs, end: endMs };
}

function parsed({ labelSelector, start, end }: ComparedSelection, profileTypeId: string, call: FindingsCall) {
  return call.parseSelection({ profileTypeId, labelSelector, start: BigInt(start), end: BigInt(end) });
}

async function fetchPeriods(selection: SampleSelection, request: ExplainPeakRequest, call: FindingsCall) {
  const asked = windowOf(request);
  const baseline = baselineOf(request, call);
  if (!selection.range) return undefined;
  // The tenant's limits may have shortened the range.
  const range = { startMs: selection.range.startMs, endMs: selection.range.endMs + 1 };
  const window = asked && {
    startMs: Math.max(asked.startMs, range.startMs),
    endMs: Math.min(asked.endMs, range.endMs),
  };
  if (window && window.startMs >= window.endMs) return undefined;
  const gauge = isGauge(request.profileTypeId);
  const grid = gridAround(range, window, gauge);
  const around = { startMs: grid.startMs, endMs: Math.round(grid.startMs + grid.stepCount * grid.stepMs) };
  const query = { ...during(around, selection), grid };
  // One group is small enough to decode on the main thread.
  const usage = mergeUsage(decodeUsage(await call.fetchUsage(query)).groups, grid);
  return choosePeriods(usage, { grid, window, isGauge: gauge }, baseline);
}

function windowOf({ start, end, windowStart, windowEnd }: ExplainPeakRequest): Period | undefined {
  if (windowStart === 0n && windowEnd === 0n) return undefined;
  if (start <= windowStart && windowStart < windowEnd && windowEnd <= end)
    return { startMs: Number(windowStart), endMs: Number(windowEnd) };
  throw new InvalidArgumentError(
    `the window must be a part of the time range: window_start=${windowStart} window_end=${windowEnd} start=${start} end=${end}`,
  );
}

/** The baseline has its own range, to which the tenant's limits apply. */
function baselineOf(request: ExplainPeakRequest, call: FindingsCall): Period | undefined {
  const { baselineStart: start, baselineEnd: end, windowEnd } = request;
  if (start === 0n && end === 0n) return undefined;
  if (windowEnd === 0n || start >= end) {
    throw new InvalidArgumentError(
      `a baseline needs a window, and must end after it starts: baseline_start=${start} baseline_end=${end}`,
    );
  }
  const { range } = call.parseSelection({ ...request, start, end });
  return range && { startMs: range.startMs, endMs: range.endMs + 1 };
}

function during({ startMs, endMs }: Period, selection: SampleSelection): SampleSelection {
  return { ...selection, range: { startMs, endMs: endMs - 1 } };
}
