import {
  joinPeriods,
  limitGaps,
  recordedMs,
  type Recording,
  type RecordedPeriod,
} from "@hearth/analysis/usage";

import { matchRecorders, type Recorder, recordersOf, WHERE_LABELS } from "./match-recorders.ts";

/** eBPF profiles of one service that duplicate those from an SDK or the scraper. */
export interface Overlap {
  readonly serviceName: string;
  /** The service under which the other source stores the same program. */
  readonly preferredService: string;
  /** Whether other sources duplicate nearly all of this service's eBPF profiles. */
  readonly isWhole: boolean;
  /** The labels that select the duplicate series. An empty value stands for a missing label. */
  readonly labels: Readonly<Record<string, string>>;
  /** A series that has one of these labels is not selected. */
  readonly except: readonly { readonly name: string; readonly value: string }[];
  readonly startMs: number;
  readonly endMs: number;
}

type Condition = Pick<Overlap, "preferredService" | "labels" | "except"> & {
  readonly times: readonly RecordedPeriod[];
};

/** An SDK starts a little after its process, and its last profile is often late or lost. */
const MARGIN_MS = 30_000;
/** Limits the time spans of overlaps, because backends evaluate a condition for each. */
const MAX_GAPS = 2000;
/** The share for `isWhole`. Health checks and lost uploads leave some time that only eBPF sees. */
const WHOLE_SHARE = 0.8;

/**
 * Finds the eBPF profiles that another source duplicates.
 *
 * @param recordings - CPU time, grouped by `OVERLAP_GROUPS`. `preferred` is that from SDKs and the
 *   scraper. Groups may repeat.
 */
export function findOverlaps(recordings: Record<"ebpf" | "preferred", readonly Recording[]>): Overlap[] {
  const ebpf = recordersOf(recordings.ebpf);
  const matches = matchRecorders(ebpf, recordersOf(recordings.preferred));
  const conditions = [...Map.groupBy(ebpf, ({ serviceName }) => serviceName)].flatMap(
    ([serviceName, own]) => {
      const pods = own.map((each) => coverOf(each, matches.get(each) ?? []));
      const isWhole = pods.reduce((sum, { total, share }) => sum + total * (share - WHOLE_SHARE), 0) > 0;
      return conditionsFor(pods).map((condition) => ({ ...condition, serviceName, isWhole }));
    },
  );
  const limited = limitGaps(
    conditions.map(({ times }) => times),
    MAX_GAPS,
  );
  return conditions.flatMap(({ serviceName, preferredService, isWhole, labels, except }, i) =>
    limited[i]!.map(({ startMs, endMs }) => ({
      serviceName,
      preferredService,
      isWhole,
      labels,
      except,
      startMs,
      endMs,
    })),
  );
}

/** Adds the times at which `sources` duplicate an eBPF recorder, and their share of its time. */
function coverOf(recorder: Recorder, sources: readonly Recorder[]) {
  const { periods } = recorder;
  const [firstMs, lastMs] = [periods[0]!.startMs, periods.at(-1)!.endMs];
  const parts = sources.flatMap((source) => {
    const marginMs = Math.max(MARGIN_MS, source.intervalMs);
    // A period with `share < 1` stems from profiles that were summed per time bucket. Queries hide
    // a bucket's eBPF profiles wholly or not at all, so we hide them if at least half is
    // duplicated.
    const fillsHalf = (period: RecordedPeriod): boolean =>
      period.share === 1 ||
      2 * recordedMs([period], periods) >= recordedMs([{ ...period, share: 1 }], periods);
    return source.periods
      .filter((period) => period.startMs < lastMs && period.endMs > firstMs && fillsHalf(period))
      .map(({ startMs, endMs }) => ({
        startMs: startMs - firstMs < marginMs ? firstMs : startMs,
        endMs: lastMs - endMs < marginMs ? lastMs : endMs,
        share: 1,
      }));
  });
  const times = joinPeriods(parts);
  const share = recordedMs(periods, times) / recordedMs(periods);
  return { ...recorder, times, share, preferredService: sources[0]?.serviceName ?? "" };
}

/** Selects the covered times of one service's recorders with few conditions. */
function conditionsFor(all: readonly ReturnType<typeof coverOf>[]): Condition[] {
  const names = [...new Set(all.flatMap(({ labels }) => Object.keys(labels)))];
  const name = WHERE_LABELS.find((each) => names.includes(each)) ?? "";
  const follows = (pod: (typeof all)[number], times: readonly RecordedPeriod[]): boolean =>
    recordedMs(pod.periods, times) === recordedMs(pod.periods, pod.times);
  // A block's per-minute sums have no labels for hosts or executables, so a condition uses such
  // labels only if they change what it selects.
  const allTimes = joinPeriods(all.flatMap((pod) => pod.times));
  const placeNames = all.every((pod) => follows(pod, allTimes))
    ? ["service_name"]
    : names.filter((each) => each !== name);
  const pick = ({ labels }: Recorder, wanted: readonly string[]): Record<string, string> =>
    Object.fromEntries(wanted.map((each) => [each, labels[each] ?? ""]));
  return [...Map.groupBy(all, (pod) => JSON.stringify(pick(pod, placeNames))).values()].flatMap((pods) => {
    const oneByOne = (own: typeof pods): Condition[] =>
      own
        .filter(({ share }) => share > 0)
        .map((pod) => ({
          preferredService: pod.preferredService,
          times: pod.times,
          labels: pick(pod, names),
          except: [],
        }));
    // Usually most pods are covered whenever any pod is, and one condition then selects them.
    const times = joinPeriods(pods.flatMap((pod) => pod.times));
    const { usual = [], others = [] } = Object.groupBy(pods, (pod) =>
      follows(pod, times) ? "usual" : "others",
    );
    const covered = usual.filter(({ share }) => share > 0);
    if (covered.length * names.length <= others.length * times.length) return oneByOne(pods);
    const except = others.map(({ labels }) => ({ name, value: labels[name] ?? "" }));
    const { preferredService } = covered[0]!;
    return [{ preferredService, times, labels: pick(pods[0]!, placeNames), except }, ...oneByOne(others)];
  });
}
