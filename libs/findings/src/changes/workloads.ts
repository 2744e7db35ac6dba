/*
 * One service name can cover workloads that must not be compared with each other: its copies in
 * several namespaces, the containers of a pod, or the same process as two profilers see it. Each of
 * them has its own releases, checks and regressions.
 */
import type { LabeledUsage } from "@hearth/analysis";
import {
  CONTAINER_LABELS,
  EBPF,
  firstValue,
  NAMESPACE_LABELS,
  WORKLOAD_LABELS,
} from "@hearth/labels/identity";

import { asWord } from "../verdicts.ts";

/** Says which workload of a service a stored check or regression belongs to. */
export interface WorkloadId {
  readonly labels: Readonly<Record<string, string>>;
  /** The name that users see. It is empty if the service had no other workload at the time. */
  readonly name: string;
}

export interface Workload {
  readonly usages: readonly LabeledUsage[];
  /** Absent if no label says anything about the workload. */
  readonly id: WorkloadId | undefined;
  /** The values of the labels that tell it from the service's other workloads. */
  readonly distinct: Readonly<Record<string, string>>;
}

/**
 * Divides the usages of one service. A label that has only one value divides nothing, so that the
 * release that introduces it is still compared with its predecessor.
 */
export function workloadsOf(usages: readonly LabeledUsage[]): Workload[] {
  const dividing = WORKLOAD_LABELS.filter((name) => {
    const values = new Set(usages.map((usage) => valueOf(usage, name)));
    if (name !== EBPF.name) values.delete("");
    return values.size > 1;
  });
  const groups = Map.groupBy(usages, (usage) => JSON.stringify(dividing.map((name) => valueOf(usage, name))));
  return Array.from(groups.values(), (own) => {
    const distinct = Object.fromEntries(dividing.map((name) => [name, valueOf(own[0]!, name)]));
    const known = WORKLOAD_LABELS.flatMap((name) => {
      const value = own.map((usage) => valueOf(usage, name)).find(Boolean);
      return value ? [[name, value] as const] : [];
    });
    const id = { labels: Object.fromEntries(known), name: nameOf(distinct) };
    return { usages: own, distinct, id: known.length > 0 || id.name ? id : undefined };
  });
}

/** Tells whether a series of a service belongs to one of its workloads. */
export function isPartOf({ distinct }: Workload, series: Pick<LabeledUsage, "labels">): boolean {
  return Object.entries(distinct).every(([name, value]) => valueOf(series, name) === value);
}

/**
 * Tells whether a stored check or regression belongs to a workload, even if the service has been
 * divided into workloads since. `record.program` identifies the workload that it was stored for.
 */
export function isAbout({ id, distinct }: Workload, record: { readonly program?: WorkloadId }): boolean {
  return WORKLOAD_LABELS.every((name) => {
    const [own, other] = [id?.labels[name], record.program?.labels[name]];
    const mayBeMissing = !(name in distinct) && name !== EBPF.name;
    return own === other || (mayBeMissing && !(own && other));
  });
}

/** Returns the matchers that select a workload among the series of its service. */
export function matchersOf({ distinct }: Workload): string[] {
  return Object.entries(distinct).map(([name, value]) =>
    name === EBPF.name && value === "" ? matcher(name, "!=", EBPF.value) : matcher(name, "=", value),
  );
}

export function matcher(name: string, operator: "=" | "!=" | "=~" | "!~", value: string): string {
  return `${/^\w+$/u.test(name) ? name : JSON.stringify(name)}${operator}${JSON.stringify(value)}`;
}

function valueOf({ labels }: Pick<LabeledUsage, "labels">, name: string): string {
  const value = labels[name] ?? "";
  if (name === EBPF.name) return value === EBPF.value ? value : "";
  // Outside of Kubernetes, each replica has a container name of its own.
  return name === "container" && !firstValue(labels, NAMESPACE_LABELS) ? "" : value;
}

function nameOf(distinct: Workload["distinct"]): string {
  const [namespace, container] = [NAMESPACE_LABELS, CONTAINER_LABELS].map((names) =>
    firstValue(distinct, names),
  );
  return [
    namespace && `namespace ${asWord(namespace)}`,
    container && `container ${asWord(container)}`,
    distinct[EBPF.name] && "the eBPF profiles",
  ]
    .filter(Boolean)
    .join(", ");
}
