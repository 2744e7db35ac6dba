/*
 * A rise that keeps coming and going is a routine, such as a scheduled job or the garbage in a heap.
 * We look for the other times in the measured levels, where even a rise that was cut short shows.
 */
import type { TimeGrid } from "@hearth/analysis";
import { between, median, present } from "@hearth/analysis/statistics";
import { DAY_MS } from "@hearth/runtime/time-units";

import { ANOMALY } from "../thresholds.ts";
import { type Candidate, findCandidates, gainOf, type Series } from "./candidates.ts";
import type { Span } from "./timeline.ts";

type Levels = readonly number[];

/** A run of steps above the levels around it. */
interface Rise extends Span {
  readonly height: number;
}

/**
 * Returns the candidates of a series that are no routine, and those that are. Routines distort the
 * start and the levels of an anomaly, so we cut them out and fit the series again.
 *
 * @param peers - the levels of similar places, whose rises count too.
 */
export function findBesideRoutines(
  series: Series,
  peers: readonly Levels[] = [],
): { unusual: Candidate[]; routines: Candidate[] } {
  const divided = (candidates: readonly Candidate[]) => {
    const routines = candidates.filter(
      (each) => (each.isClear || each.isLasting) && isRoutine(each, series, peers),
    );
    return { routines, unusual: candidates.filter((each) => !routines.includes(each)) };
  };
  const first = divided(findCandidates(series));
  const spikes = first.routines.filter(({ event }) => event.type === "spike" && event.isOver);
  if (spikes.length === 0) return first;
  const gain = median(spikes.map(({ event }) => gainOf(event)));
  const length = median(spikes.map(({ event, untilMs }) => untilMs - event.timeMs)) / series.grid.stepMs;
  const runs = spikes.map((each) => spanOf(each, series.grid));
  const clear = first.unusual.filter(({ isClear }) => isClear).map((each) => spanOf(each, series.grid));
  const plainLevels = [...series.plainLevels];
  for (const { start, end, height } of risesOf(
    series.levels,
    () => ANOMALY.minLikeness * gain,
    Math.ceil(2 * length + 2),
  )) {
    const isAlike = ANOMALY.minLikeness * Math.max(height / gain, (end - start - 1) / length) <= 1;
    // The top of a ramp also stands out from its surroundings, but is not due like a run.
    const isOfAnomaly = clear.some((own) =>
      isOnSchedule({ start, end: start }, runs)
        ? own.start >= start - 1 && own.end <= end + 1
        : own.start < end && own.end > start,
    );
    if (isAlike && !isOfAnomaly) plainLevels.fill(NaN, Math.max(0, start - 1), end + 1);
  }
  const second = divided(findCandidates({ ...series, plainLevels }));
  return { unusual: second.unusual, routines: [...first.routines, ...second.routines] };
}

function spanOf({ event, untilMs }: Candidate, { startMs, stepMs }: TimeGrid): Span {
  return { start: (event.timeMs - startMs) / stepMs, end: (untilMs - startMs) / stepMs };
}

function isRoutine(candidate: Candidate, series: Series, peers: readonly Levels[]): boolean {
  const { event, untilMs } = candidate;
  const { grid, levels: own, minRise } = series;
  const height = ANOMALY.minLikeness * gainOf(event);
  if (height <= 0) return false;
  const { start, end } = spanOf(candidate, grid);
  const reach = Math.ceil(Math.max(ANOMALY.briefMs / grid.stepMs, 2 * (end - start)));
  const length = between(own, start, end).filter((level) => level >= event.before.level + height).length;
  const isOther = (rise: Span): boolean => rise.end < start || rise.start > end;

  // A job may cost the same under any load, or follow it. A larger instance also varies by more.
  const scaled = (floor: number): number =>
    (height * (floor + minRise)) / (event.before.level + minRise) || height;
  // A leak that keeps killing one instance also comes and goes, but not in its peers.
  const isOwnLeak = event.type === "leak" && peers.length > 0;
  const inOwn = isOwnLeak
    ? []
    : risesOf(own, (floor) => Math.min(height, scaled(floor)), reach).filter(isOther);
  const inPeers = peers.flatMap((levels) => {
    const rises = risesOf(levels, scaled, reach);
    // Instances may take turns at a job. But one that keeps running it, and is still there, owns it.
    const runs = rises.filter((rise) => lengthOf(rise) * grid.stepMs >= ANOMALY.minRiseMs);
    return runs.length >= ANOMALY.routineCount && levels[start]! >= 0 ? [] : rises;
  });
  const minLength = Math.max(ANOMALY.minLikeness * length - 1, ANOMALY.minRiseMs / grid.stepMs);
  // A run of unknown length, such as one at the end of the series, can only explain a spike.
  const isCutShort = (rise: Span): boolean =>
    untilMs - event.timeMs <= ANOMALY.lastingMs && !(own[rise.start - 1]! >= 0 && own[rise.end]! >= 0);
  const alike = distinctTimes([
    ...inOwn.filter((rise) => lengthOf(rise) >= minLength || isCutShort(rise)),
    ...inPeers.filter((rise) => lengthOf(rise) >= minLength),
  ]).filter(isOther);

  // A run may be only a part of the rise, for example if it follows a warm-up.
  const runLength = median(alike.map(lengthOf)) || 0;
  const due = { start: start - runLength / 2, end: Math.max(start, end - runLength) };
  // A lower and shorter rise is telling too, if it comes at the right time.
  const lower = isOwnLeak ? [] : risesOf(own, () => ANOMALY.minLikeness * height, reach).filter(isOther);
  const smaller = distinctTimes([
    ...alike,
    ...inOwn.filter((rise) => 3 * lengthOf(rise) >= length),
    ...lower.filter((rise) => lengthOf(rise) >= minLength),
  ]);
  // While a rise goes on, its length is unknown. But it is no run if it is far higher than all others.
  const heights = [...inOwn, ...lower].filter((rise) => lengthOf(rise) > 1).map((rise) => rise.height);
  if (!event.isOver && heights.length > 1 && gainOf(event) > ANOMALY.minFactor * Math.max(...heights))
    return false;
  // Rises that keep to a schedule don't explain one at another time.
  const irregular = alike.filter(({ start: step }) => !isOnSchedule({ start: step, end: step }, alike));
  return (
    isOnSchedule(due, alike) ||
    isOnSchedule(due, smaller) ||
    irregular.length + 1 >= ANOMALY.routineCount ||
    alike.some((rise) => Math.abs(Math.abs(rise.start - start) * grid.stepMs - DAY_MS) <= ANOMALY.briefMs)
  );
}

function lengthOf({ start, end }: Span): number {
  return end - start;
}

/**
 * Tells whether a rise that starts within `span` continues the spacing of two others. A run may have
 * been too low to count, so up to two can be missing in between.
 */
function isOnSchedule(span: Span, others: readonly Span[]): boolean {
  const starts = others.map(({ start }) => start).filter((start) => start < span.start || start > span.end);
  // The start of each of the three may be off by a step.
  const isDue = (step: number): boolean => step >= span.start - 2 && step <= span.end + 2;
  const gaps = starts.slice(1).map((next, i) => next - starts[i]!);
  // A run is missing in the middle only if no two other runs are as far apart.
  const lacksMiddle = (i: number): boolean => gaps.every((gap, j) => j === i || Math.abs(gap - gaps[i]!) > 4);
  return starts.some(
    (first, i) =>
      (i < gaps.length && lacksMiddle(i) && isDue(first + gaps[i]! / 2)) ||
      starts
        .slice(i + 1, i + 3)
        .some((second) => [-3, -2, -1, 2, 3, 4].some((k) => isDue(first + k * (second - first)))),
  );
}

/** Joins the spans that overlap, and sorts them. */
function distinctTimes(spans: readonly Span[]): Span[] {
  const joined: Span[] = [];
  for (const { start, end } of spans.toSorted((a, b) => a.start - b.start)) {
    const last = joined.at(-1);
    if (last && start <= last.end)
      joined[joined.length - 1] = { start: last.start, end: Math.max(last.end, end) };
    else joined.push({ start, end });
  }
  return joined;
}

/** Finds the runs of steps that are high enough above their floor: the lower levels within `reach`. */
function risesOf(levels: Levels, minHeightAt: (floor: number) => number, reach: number): Rise[] {
  const rises: Rise[] = [];
  let [start, floor] = [0, NaN];
  for (let step = 0; step <= levels.length; step++) {
    if (step % Math.ceil(reach / 4) === 0) floor = lowerQuartile(between(levels, step - reach, step + reach));
    if (levels[step]! >= floor + minHeightAt(floor)) continue;
    if (step > start) rises.push({ start, end: step, height: median(levels.slice(start, step)) - floor });
    start = step + 1;
  }
  return rises;
}

function lowerQuartile(levels: Levels): number {
  const middle = median(levels);
  return median(present(levels).filter((level) => level <= middle));
}
