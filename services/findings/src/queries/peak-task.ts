import { ENDPOINT_LABELS } from "@hearth/analysis/aggregate-layout";
import {
  decodeUsage,
  type Matcher,
  oneStep,
  type SampleSelection,
  selectsSpans,
  type UsageQuery,
} from "@hearth/analysis/queries";
import { isGauge, isWaiting, mergeUsage } from "@hearth/analysis/usage";
import { InvalidArgumentError } from "@hearth/errors";
import type { LabelChange } from "@hearth/findings";
import { choosePeriods, gridAround, type Period } from "@hearth/findings/periods";
import { formatProfileType, parseProfileType } from "@hearth/labels";
import { literalPattern } from "@hearth/labels/literal-pattern";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { ExplainPeakRequest } from "@hearth/proto/hearth/v1";

import type { FindingsCall } from "../findings-call.ts";
import type { ExplanationTask } from "../tasks/analysis-responses.ts";
import { runTask } from "../tasks/run-task.ts";

/**
 * Matches the samples that have no label for their endpoint (kind of request), like `span_name`.
 */
const NO_ENDPOINT = ENDPOINT_LABELS.map((name) => ({ name, type: MatchType.EQUAL, value: "" }));

/**
 * Fetches the inputs of `ExplainPeak`. Totals are enough to find the peak (side B), an ordinary
 * period to compare it with (side A), and the label values in which they differ. Samples are read
 * last, and only from the processes that account for the difference.
 *
 * @throws {InvalidArgumentError} if the window (the user's own choice of the peak) is empty, or not
 *   within the range, or if the request selects a span or trace.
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
  const task = { profileTypeId };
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
  const peak = await runTask(call, "peak", { profileTypeId, periods, a, b, isSelected }, [
    ...a.reports,
    ...b.reports,
  ]);
  if (!peak.isUnusual) return { ...task, peak };

  const narrowed = { ...selection, matchers: [...selection.matchers, ...peak.labels.map(matcherOf)] };
  // A new instance has no earlier heap, but its predecessors show what it started with.
  const isNewHeap =
    isGauge(profileTypeId) && peak.labels.some((label) => label.isNew && !label.isSampleLabel);
  const sides = { a: during(periods.a, isNewHeap ? selection : narrowed), b: during(periods.b, narrowed) };
  const [inputs, prefixes] = await Promise.all([
    call.fetchComparison({ profileTypeId, ...sides }),
    call.fetchOwnCodePrefixes(),
  ]);
  return { ...task, peak, inputs: { ...inputs, divisorsMs: [a.divisorMs, b.divisorMs] }, prefixes };
}

async function fetchPeriods(selection: SampleSelection, request: ExplainPeakRequest, call: FindingsCall) {
  const asked = windowOf(request);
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
  const fetchTotal = async (own: UsageQuery) =>
    mergeUsage(decodeUsage(await call.fetchUsage(own)).groups, grid);
  const usage = await fetchTotal(query);
  const options = { grid, window, isGauge: gauge };
  const periods = choosePeriods(usage, options);
  if (window || !periods || !isWaiting(request.profileTypeId)) return periods;

  // A thread that waits in a request instead of in its pool leaves the total waiting time as it
  // was. So we search the samples that have an endpoint, if there are any.
  const rest = await fetchTotal({ ...query, matchers: [...query.matchers, ...NO_ENDPOINT] });
  if (rest.total >= usage.total) return periods;
  const sums = usage.sums.map((sum, step) => Math.max(0, sum - rest.sums[step]!));
  return { ...(choosePeriods({ ...usage, sums }, options) ?? periods), noise: periods.noise };
}

function windowOf({ start, end, windowStart, windowEnd }: ExplainPeakRequest): Period | undefined {
  if (windowStart === 0n && windowEnd === 0n) return undefined;
  if (start <= windowStart && windowStart < windowEnd && windowEnd <= end)
    return { startMs: Number(windowStart), endMs: Number(windowEnd) };
  throw new InvalidArgumentError(
    `the window must be a part of the time range: window_start=${windowStart} window_end=${windowEnd} start=${start} end=${end}`,
  );
}

function during({ startMs, endMs }: Period, selection: SampleSelection): SampleSelection {
  return { ...selection, range: { startMs, endMs: endMs - 1 } };
}

function matcherOf({ name, values, isSampleLabel }: LabelChange): Matcher {
  // This drops the samples without the label, such as those of idle threads. The other endpoints
  // stay, since they show which callers all requests share.
  if (isSampleLabel) return { name, type: MatchType.NOT_EQUAL, value: "" };
  return values.length > 1
    ? { name, type: MatchType.REGEX, value: literalPattern(values) }
    : { name, type: MatchType.EQUAL, value: values[0]! };
}
