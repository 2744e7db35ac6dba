/*
 * One service name can cover programs that must not be compared with each other: its copies in
 * several namespaces, the containers of a pod, or the same process as two profilers see it. Each of
 * them has its own releases, checks and regressions.
 */
import type { LabeledUsage } from "@hearth/analysis";
import {
  CONTAINER_LABELS,
  EBPF,
  firstValue,
  NAMESPACE_LABELS,
  PROGRAM_LABELS,
} from "@hearth/labels/identity";

import { asWord } from "../verdicts.ts";

/** Says which program of a service a stored check or regression belongs to. */
export interface ProgramMark {
  readonly labels: Readonly<Record<string, string>>;
  /** The name that users see. It is empty if the service had no other program at the time. */
  readonly name: string;
}

export interface Program {
  readonly usages: readonly LabeledUsage[];
  /** Absent if no label says anything about the program. */
  readonly mark: ProgramMark | undefined;
  /** The values of the labels that tell it from the service's other programs. */
  readonly distinct: Readonly<Record<string, string>>;
}

/**
 * Divides the usages of one service. A label that has only one value divides nothing, so that the
 * release that introduces it is still compared with its predecessor.
 */
export function programsOf(usages: readonly LabeledUsage[]): Program[] {
  const dividing = PROGRAM_LABELS.filter((name) => {
    const values = new Set(usages.map((usage) => valueOf(usage, name)));
    if (name !== EBPF.name) values.delete("");
    return values.size > 1;
  });
  const groups = Map.groupBy(usages, (usage) => JSON.stringify(dividing.map((name) => valueOf(usage, name))));
  return Array.from(groups.values(), (own) => {
    const distinct = Object.fromEntries(dividing.map((name) => [name, valueOf(own[0]!, name)]));
    const known = PROGRAM_LABELS.flatMap((name) => {
      const value = own.map((usage) => valueOf(usage, name)).find(Boolean);
      return value ? [[name, value] as const] : [];
    });
    const mark = { labels: Object.fromEntries(known), name: nameOf(distinct) };
    return { usages: own, distinct, mark: known.length > 0 || mark.name ? mark : undefined };
  });
}

/** Returns a text that the series of a service share if their labels name the same program. */
export function programKey(series: Pick<LabeledUsage, "labels">): string {
  return JSON.stringify(PROGRAM_LABELS.map((name) => valueOf(series, name)));
}

/** Tells whether a record is about a program, even if the service has been divided since. */
export function isAbout({ mark, distinct }: Program, record: { readonly program?: ProgramMark }): boolean {
  return PROGRAM_LABELS.every((name) => {
    const [own, other] = [mark?.labels[name], record.program?.labels[name]];
    const mayBeMissing = !(name in distinct) && name !== EBPF.name;
    return own === other || (mayBeMissing && !(own && other));
  });
}

/** Returns the matchers that select a program among the series of its service. */
export function matchersOf({ distinct }: Program): string[] {
  return Object.entries(distinct).map(([name, value]) =>
    name === EBPF.name && value === "" ? matcher(name, "!=", EBPF.value) : matcher(name, "=", value),
  );
}

export function matcher(name: string, operator: "=" | "!=" | "=~", value: string): string {
  return `${/^\w+$/u.test(name) ? name : JSON.stringify(name)}${operator}${JSON.stringify(value)}`;
}

function valueOf({ labels }: Pick<LabeledUsage, "labels">, name: string): string {
  const value = labels[name] ?? "";
  if (name === EBPF.name) return value === EBPF.value ? value : "";
  // Outside of Kubernetes, each replica has a container name of its own.
  return name === "container" && !firstValue(labels, NAMESPACE_LABELS) ? "" : value;
}

function nameOf(distinct: Program["distinct"]): string {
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
