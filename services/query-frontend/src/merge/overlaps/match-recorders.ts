/*
 * An eBPF profiler records every process of a node, including those that an SDK or the scraper
 * records already. Below, a `source` is such an SDK or scraper, whose profiles are `preferred`. It
 * and the eBPF profiler label a pod differently, and may even give it different service names, so
 * we match them by what their labels mean. An SDK never names its executable, and rarely its
 * container or namespace. Its language and its CPU time have to tell us the rest.
 */
import { joinPeriods, limitGaps, recordedMs, type Recording } from "@hearth/analysis/usage";
import {
  CONTAINER_LABELS,
  firstValue,
  INSTANCE_LABELS,
  isSidecar,
  NAMESPACE_LABELS,
  POD_LABELS,
} from "@hearth/labels/identity";
import { SENDER_LABELS } from "@hearth/labels/sender-labels";
import { EXECUTABLES, senderOfLabels } from "@hearth/labels/senders";

/** A group of series from one profiler, with its CPU time and its recorded periods. */
export interface Recorder extends Recording {
  readonly serviceName: string;
  readonly namespace: string;
  readonly container: string;
  readonly pod: string;
}

/** These labels tell where the eBPF profiler has found a process, in order of preference. */
export const WHERE_LABELS = [...new Set(["k8s.pod.name", ...POD_LABELS, "host.name"])];
const EXECUTABLE_LABELS = ["process.executable.name", "process.executable.path"];
const PLACE_LABELS = ["service_name", ...NAMESPACE_LABELS, ...CONTAINER_LABELS];
/** The labels by which the eBPF recordings and the preferred ones must be grouped. */
export const OVERLAP_GROUPS = {
  ebpf: [...PLACE_LABELS, ...WHERE_LABELS, ...EXECUTABLE_LABELS],
  preferred: [...PLACE_LABELS, ...INSTANCE_LABELS, ...SENDER_LABELS],
} as const;

/**
 * A program is no match if eBPF saw it use over this many times a source's CPU time. Hiding it
 * would lose CPU time that nothing else has recorded.
 */
const MAX_EXCESS = 3;
/** A source matches a second program in a pod only if the first explains less of its CPU time. */
const EXPLAINED_SHARE = 0.75;
/** We assume that eBPF watched a process for this long before and after its profiles. */
const IDLE_MS = 60_000;
/**
 * Bounds the work: the number of gaps in a source's recording, multiplied by the number of
 * candidates that it is compared with.
 */
const MAX_POD_GAPS = 200_000;
/** Penalties for a candidate program. They multiply the ratio by which its CPU time is off. */
const PENALTIES = { otherRuntime: 8, otherName: 2, alreadyMatched: 1.25 };

/**
 * Finds the sources that duplicate each eBPF recorder. A source that names its pod is looked for in
 * that pod. One that doesn't is looked for in all pods of the service with its name.
 */
export function matchRecorders(
  ebpf: readonly Recorder[],
  preferred: readonly Recorder[],
): Map<Recorder, Recorder[]> {
  const byWhere = Map.groupBy(ebpf, whereOf);
  const byService = Map.groupBy(ebpf, ({ serviceName }) => serviceName);
  const matches = new Map<Recorder, Recorder[]>();
  const match = (parts: readonly Recorder[], candidates: readonly Recorder[]): void => {
    if (candidates.length === 0) return;
    const all = joinRecordings(parts);
    const source = {
      ...all,
      periods: limitGaps([all.periods], Math.floor(MAX_POD_GAPS / candidates.length))[0]!,
    };
    for (const each of duplicatedBy(source, fitting(source, candidates), matches))
      matches.set(each, [...(matches.get(each) ?? []), source]);
  };
  // Unless it is set otherwise, a container's host name is the name of its pod.
  const locate = ({ labels }: Recorder): string | undefined =>
    INSTANCE_LABELS.map((name) => labels[name]).find((value) => value && byWhere.has(value));
  for (const sources of Map.groupBy(preferred, programOf).values()) {
    const { serviceName } = sources[0]!;
    const located = Map.groupBy(sources, locate);
    located.delete(undefined);
    // A host runs too many programs to tell them apart by their CPU time alone.
    const isCandidate = (each: Recorder): boolean => each.pod !== "" || each.serviceName === serviceName;
    const found = [...located].flatMap(([where, workers]) => {
      const candidates = byWhere.get(where!)!.filter(isCandidate);
      match(workers, candidates);
      return candidates;
    });
    const namesPods = sources.some(({ pod }) => pod !== "");
    const isLeft = (each: Recorder): boolean => (found.length > 0 ? !whereOf(each) : !namesPods || !each.pod);
    match(sources, (byService.get(serviceName) ?? []).filter(isLeft));
  }
  return matches;
}

/** Joins the recordings that different backends have reported under the same labels. */
export function recordersOf(recordings: readonly Recording[]): Recorder[] {
  const keyOf = ({ labels }: Recording): string => JSON.stringify(labels, Object.keys(labels).sort());
  // The order decides between programs that fit equally well, so it must not depend on the blocks.
  const groups = [...Map.groupBy(recordings, keyOf)].sort(([a], [b]) => (a < b ? -1 : 1));
  return groups.map(([, parts]) => {
    const { labels } = parts[0]!;
    // The OpenTelemetry Collector's labels come first, because a program can set the others.
    return {
      ...joinRecordings(parts),
      serviceName: labels["service_name"] ?? "",
      namespace: labels["k8s.namespace.name"] || firstValue(labels, NAMESPACE_LABELS),
      container: labels["k8s.container.name"] || firstValue(labels, CONTAINER_LABELS),
      pod: firstValue(labels, POD_LABELS),
    };
  });
}

/** Keeps the candidates whose labels and times agree with those of `source`. */
function fitting(source: Recorder, candidates: readonly Recorder[]): Recorder[] {
  const possible = candidates.filter(
    (each) =>
      mayEqual(each.namespace, source.namespace) &&
      (source.container === "" ? !isHelperContainer(each) : mayEqual(each.container, source.container)) &&
      recordedMs(each.periods, source.periods) > 0,
  );
  const named = possible.filter(({ serviceName }) => serviceName === source.serviceName);
  return named.length > 0 ? named : possible;
}

/** Returns the most likely program, and further ones if they help explain the source's CPU time. */
function duplicatedBy(
  source: Recorder,
  candidates: readonly Recorder[],
  alreadyMatched: ReadonlyMap<Recorder, unknown>,
): Recorder[] {
  if (candidates.length === 0) return [];
  // The profiler sends nothing for an idle process, but has been watching it all the same.
  const watched = joinRecordings(candidates).periods.map(({ startMs, endMs }) => ({
    startMs: startMs - IDLE_MS,
    endMs: endMs + IDLE_MS,
    share: 1,
  }));
  const wanted = totalDuring([source], { periods: joinPeriods(watched) });
  const factorOf = (total: number): number => Math.max(total / wanted, wanted / total);
  const programs = Array.from(Map.groupBy(candidates, programOf).values(), (own) => {
    const total = totalDuring(own, source);
    const isMatched = own.some((each) => alreadyMatched.has(each));
    return {
      own,
      total,
      penalty: factorOf(total) * penaltyOf(own[0]!, source) * (isMatched ? PENALTIES.alreadyMatched : 1),
    };
  });
  const chosen: Recorder[][] = [];
  const pods = new Set<string>();
  const podOf = (each: Recorder): string => `${each.namespace}/${whereOf(each)}`;
  let explained = 0;
  for (const { own, total } of programs.sort((a, b) => a.penalty - b.penalty)) {
    // An estimate for a small part of a program's life is too rough to rule the program out.
    if (total > MAX_EXCESS * source.total && total > joinRecordings(own).total / 2) continue;
    if (factorOf(explained + total) >= factorOf(explained)) continue;
    if (own.some((each) => pods.has(podOf(each)))) {
      const isNeeded = explained < EXPLAINED_SHARE * wanted && total > (1 - EXPLAINED_SHARE) * wanted;
      const [before, next] = [joinRecordings(chosen.flat()), joinRecordings(own)];
      // A release may rename the executable in a pod that keeps its name.
      const isRenamed = total > wanted / 100 && totalDuring([next], before) < next.total / 10;
      if (!isNeeded && !isRenamed) continue;
    }
    chosen.push(own);
    for (const each of own) pods.add(podOf(each));
    explained += total;
  }
  return chosen.flat();
}

function penaltyOf({ labels }: Recorder, source: Recorder): number {
  const executable = firstValue(labels, EXECUTABLE_LABELS);
  const sender = senderOfLabels((name) => source.labels[name]);
  const isOther =
    sender !== undefined &&
    Object.entries(EXECUTABLES).some(
      ([language, pattern]) => pattern && pattern.test(executable) !== (language === sender.language),
    );
  return (
    (isOther ? PENALTIES.otherRuntime : 1) * (source.serviceName === executable ? 1 : PENALTIES.otherName)
  );
}

/** Estimates the CPU time that `recordings` had while `other` ran, as if their load was steady. */
function totalDuring(recordings: readonly Recording[], other: Pick<Recording, "periods">): number {
  return recordings.reduce(
    (sum, { total, periods }) => sum + (total * recordedMs(periods, other.periods)) / recordedMs(periods),
    0,
  );
}

function joinRecordings<Part extends Recording>(parts: readonly Part[]): Part {
  return {
    ...parts[0]!,
    total: parts.reduce((sum, { total }) => sum + total, 0),
    intervalMs: parts.reduce((longest, { intervalMs }) => Math.max(longest, intervalMs), 0),
    periods: joinPeriods(parts.flatMap(({ periods }) => periods)),
  };
}

function isHelperContainer({ serviceName, container }: Recorder): boolean {
  return serviceName.endsWith(`/${container}`) || isSidecar({ name: container, workload: serviceName });
}

function mayEqual(a: string, b: string): boolean {
  return a === b || a === "" || b === "";
}

function whereOf({ labels }: Recorder): string {
  return firstValue(labels, WHERE_LABELS);
}

function programOf({ serviceName, namespace, container, labels }: Recorder): string {
  return JSON.stringify([serviceName, namespace, container, firstValue(labels, EXECUTABLE_LABELS)]);
}
