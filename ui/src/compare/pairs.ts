import type { LabelTotals } from "@hearth/analysis";
import { VERSION_LABELS } from "@hearth/labels/identity";
import type { Release } from "@hearth/findings";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { Params } from "@hearth/reports/text/address";
import { sidesOfRelease } from "@hearth/reports/text/events";
import { addFilter, equals, formatFilters, type Filter } from "@hearth/reports/text/filters";
import { compareNames } from "@hearth/reports/text/names";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { formatDuration } from "@hearth/reports/text/times";
import { shortVersion } from "@hearth/reports/text/verdicts";

/** A ready-made choice of the two selections to compare, which are called sides A and B. */
export interface Pair {
  readonly label: string;
  readonly params: Params;
}

export interface PairContext {
  /** The filters that both sides keep. */
  readonly filters: readonly Filter[];
  readonly range: TimeRange;
}

/**
 * Releases that appear this soon after the first profile were probably running already, so their
 * times say nothing about their age. They are ordered by name instead.
 */
const INITIAL_PERIOD_MS = 5 * 60_000;

/** Pairs a release with its predecessor, as the server did when it checked the release. */
export function pairOfRelease(release: Release, range: TimeRange): Pair {
  return {
    label: `${shortVersion(release.previousVersion)} with ${shortVersion(release.version)}`,
    params: sidesOfRelease(release, range),
  };
}

/** Pairs the two newest releases. Returns undefined if fewer than two releases have profiles. */
export function releasePair(labels: readonly LabelTotals[], filters: readonly Filter[]): Pair | undefined {
  for (const name of VERSION_LABELS) {
    const releases = (labels.find((label) => label.name === name)?.values ?? []).filter(
      ({ value }) => value !== "",
    );
    const initialMs = Math.min(...releases.map(({ firstMs }) => firstMs)) + INITIAL_PERIOD_MS;
    const [newer, older] = releases.toSorted(
      (x, y) =>
        Math.max(y.firstMs, initialMs) - Math.max(x.firstMs, initialMs) || compareNames(y.value, x.value),
    );
    if (!newer || !older) continue;
    const [a, b] = [older, newer].map(({ value }) => formatFilters(addFilter(filters, equals(name, value))));
    return {
      label: `${shortVersion(older.value)} with ${shortVersion(newer.value)}`,
      params: { a, b, afrom: "", ato: "", bfrom: "", bto: "" },
    };
  }
  return undefined;
}

/**
 * Pairs the range with the previous period, the day before and the week before, as far as those
 * have profiles. If none of them does, pairs the two halves of the range.
 *
 * @param earliestMs - the oldest time that has profiles and may be queried.
 */
export function timePairs({ filters, range: { fromMs, toMs } }: PairContext, earliestMs: number): Pair[] {
  const both = { a: formatFilters(filters), b: formatFilters(filters) };
  const lengthMs = toMs - fromMs;
  const earlier = (
    [
      [`the ${formatDuration(lengthMs)} before`, lengthMs],
      ["the day before", DAY_MS],
      ["the week before", 7 * DAY_MS],
    ] as const
  )
    .filter(
      ([, shiftMs], index) =>
        (index === 0 || shiftMs > lengthMs) && toMs - shiftMs - lengthMs / 2 >= earliestMs,
    )
    .map(([period, shiftMs]) => ({
      label: `This period with ${period}`,
      params: { ...both, afrom: fromMs - shiftMs, ato: toMs - shiftMs, bfrom: fromMs, bto: toMs },
    }));
  if (earlier.length > 0) return earlier;
  const afrom = earliestMs > fromMs && earliestMs < toMs ? earliestMs : fromMs;
  const middleMs = Math.round((afrom + toMs) / 2);
  return [
    {
      label: "The two halves of this period",
      params: { ...both, afrom, ato: middleMs, bfrom: middleMs, bto: toMs },
    },
  ];
}
