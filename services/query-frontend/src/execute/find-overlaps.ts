/*
 * An eBPF profiler records every process of a node, including those that an SDK or the scraper
 * records already. The two sources label a pod differently, and may even give it different service
 * names, so we match them by what their labels mean.
 */
import { addTally, emptyTally, type LabeledUsage, type Tally } from "@hearth/analysis/usage";
import {
  CONTAINER_LABELS,
  firstValue,
  INSTANCE_LABELS,
  isSidecar,
  NAMESPACE_LABELS,
  POD_LABELS,
} from "@hearth/labels/identity";

/** eBPF profiles of one service that repeat those of another source. */
export interface Overlap {
  readonly serviceName: string;
  /** The service under which the other source stores the same program. */
  readonly preferredService: string;
  /** Whether the overlaps of this service leave none of its eBPF profiles. */
  readonly isWhole: boolean;
  /** The labels that select the repeated series. An empty value stands for a missing label. */
  readonly labels: Readonly<Record<string, string>>;
  readonly startMs: number;
  readonly endMs: number;
}

const PLACE_LABELS = ["service_name", ...NAMESPACE_LABELS, ...CONTAINER_LABELS];
/** The labels by which each side's usage must be grouped. */
export const OVERLAP_GROUPS = {
  ebpf: [...PLACE_LABELS, ...POD_LABELS],
  preferred: [...PLACE_LABELS, ...INSTANCE_LABELS],
} as const;

/** An SDK starts a little after its process, and its last profile is often late or lost. */
const MARGIN_MS = 30_000;

interface Recorder extends Readonly<Tally> {
  readonly labels: Readonly<Record<string, string>>;
  readonly serviceName: string;
  readonly namespace: string;
  readonly container: string;
  readonly pod: string;
  readonly intervalMs: number;
}

interface Cover {
  readonly preferredService: string;
  readonly startMs: number;
  readonly endMs: number;
}

/**
 * Finds the eBPF profiles that another source repeats. A source that names its pod covers that pod.
 * One that doesn't covers all pods of the service with its name.
 *
 * @param usages - CPU time, grouped by {@link OVERLAP_GROUPS}. Groups may repeat.
 */
export function findOverlaps(
  usages: Record<keyof typeof OVERLAP_GROUPS, readonly LabeledUsage[]>,
): Overlap[] {
  const ebpf = recordersOf(usages.ebpf);
  const covers = findCovers(ebpf, recordersOf(usages.preferred));
  const isCovered = (each: Recorder): boolean =>
    covers.get(each)?.some(({ startMs, endMs }) => startMs <= each.firstMs && each.lastMs < endMs) ?? false;
  const partial = new Set(ebpf.filter((each) => !isCovered(each)).map(({ serviceName }) => serviceName));
  const overlapOf = ({ serviceName, labels }: Recorder, names: readonly string[], cover: Cover): Overlap => ({
    ...cover,
    serviceName,
    isWhole: !partial.has(serviceName),
    labels: Object.fromEntries(names.map((name) => [name, labels[name] ?? ""])),
  });
  const places = Map.groupBy(ebpf, ({ labels }) => JSON.stringify(PLACE_LABELS.map((name) => labels[name])));
  return [...places.values()].flatMap((pods) => {
    if (!pods.every(isCovered))
      return pods.flatMap((pod) =>
        (covers.get(pod) ?? []).map((each) => overlapOf(pod, OVERLAP_GROUPS.ebpf, each)),
      );
    // Usually all pods are covered, and one condition then selects them.
    const cover = pods.flatMap((pod) => covers.get(pod)!).reduce(joinCovers);
    return overlapOf(pods[0]!, PLACE_LABELS, cover);
  });
}

/** Returns the times at which each eBPF recorder is covered, oldest first. */
function findCovers(ebpf: readonly Recorder[], preferred: readonly Recorder[]): Map<Recorder, Cover[]> {
  const byPod = Map.groupBy(ebpf, ({ pod }) => pod);
  const byService = Map.groupBy(ebpf, ({ serviceName }) => serviceName);
  const covers = new Map<Recorder, Cover[]>();
  const add = (covered: readonly Recorder[], cover: Cover): void => {
    for (const each of covered) covers.set(each, joinAdjacent([...(covers.get(each) ?? []), cover]));
  };
  // Unless it is set otherwise, a container's host name is the name of its pod.
  const inPodOf = ({ labels }: Recorder): Recorder[] =>
    INSTANCE_LABELS.flatMap((name) => (labels[name] ? (byPod.get(labels[name]) ?? []) : []));
  for (const sources of Map.groupBy(preferred, programOf).values()) {
    for (const source of sources) add(sameProgram(source, inPodOf(source)), coverOf(source));
    const namesPods = sources.some((source) => source.pod !== "" || inPodOf(source).length > 0);
    const namesakes = (byService.get(sources[0]!.serviceName) ?? []).filter(({ pod }) => !namesPods || !pod);
    const all = { ...sources[0]!, ...sources.reduce(addTally, emptyTally()) };
    const covered = sameProgram(all, namesakes);
    for (const cover of joinAdjacent(sources.map(coverOf))) add(covered, cover);
  }
  return covers;
}

/** Picks the candidates that run in the namespace and the container that `source` recorded. */
function sameProgram(source: Recorder, candidates: readonly Recorder[]): Recorder[] {
  const fitting = candidates.filter(
    ({ namespace, container }) =>
      mayEqual(namespace, source.namespace) && mayEqual(container, source.container),
  );
  if (source.container !== "") return fitting;
  // An SDK rarely knows its container. Its name, or else its CPU time, tells which one it is in.
  const named = fitting.filter(({ serviceName }) => serviceName === source.serviceName);
  const likely = (named.length > 0 ? named : fitting).filter((each) => !assists(each));
  const distanceOf = (own: readonly Recorder[]): number =>
    Math.abs(Math.log(rateOf(own.reduce(addTally, emptyTally())) / rateOf(source)));
  const containers = [...Map.groupBy(likely, ({ container }) => container).values()];
  return containers.sort((a, b) => distanceOf(a) - distanceOf(b))[0] ?? [];
}

function assists({ serviceName, container }: Recorder): boolean {
  return serviceName.endsWith(`/${container}`) || isSidecar({ name: container, workload: serviceName });
}

function mayEqual(a: string, b: string): boolean {
  return a === b || a === "" || b === "";
}

function rateOf({ total, firstMs, lastMs }: Tally): number {
  return total / (lastMs - firstMs + MARGIN_MS);
}

function programOf({ serviceName, namespace, container }: Recorder): string {
  return JSON.stringify([serviceName, namespace, container]);
}

function coverOf({ serviceName, firstMs, lastMs, intervalMs }: Recorder): Cover {
  return {
    preferredService: serviceName,
    startMs: Math.floor(firstMs - MARGIN_MS),
    endMs: Math.ceil(lastMs + intervalMs + MARGIN_MS),
  };
}

function joinAdjacent(covers: readonly Cover[]): Cover[] {
  const joined: Cover[] = [];
  for (const cover of covers.toSorted((a, b) => a.startMs - b.startMs)) {
    const last = joined.at(-1);
    if (last && cover.startMs <= last.endMs) joined[joined.length - 1] = joinCovers(last, cover);
    else joined.push(cover);
  }
  return joined;
}

function joinCovers(a: Cover, b: Cover): Cover {
  return { ...a, startMs: Math.min(a.startMs, b.startMs), endMs: Math.max(a.endMs, b.endMs) };
}

function recordersOf(usages: readonly LabeledUsage[]): Recorder[] {
  const groups = Map.groupBy(usages, ({ labels }) =>
    JSON.stringify(OVERLAP_GROUPS.preferred.map((name) => labels[name])),
  );
  return Array.from(groups.values(), (parts) => {
    const { labels, intervalMs } = parts[0]!;
    return {
      ...parts.reduce(addTally, emptyTally()),
      labels,
      intervalMs,
      serviceName: labels["service_name"] ?? "",
      namespace: firstValue(labels, NAMESPACE_LABELS),
      container: firstValue(labels, CONTAINER_LABELS),
      pod: firstValue(labels, POD_LABELS),
    };
  });
}
