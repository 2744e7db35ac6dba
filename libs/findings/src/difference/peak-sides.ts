/*
 * Chooses the profiles whose samples explain a peak. This module is small, so that a main thread
 * can load it without the statistics.
 */
import { INSTANCE_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import { literalPattern } from "@hearth/labels/literal-pattern";

import { matcher } from "../changes/workloads.ts";
import type { LabelChange } from "../explanation.ts";

export interface Condition {
  readonly name: string;
  readonly operator: keyof typeof OPPOSITES;
  readonly value: string;
}

const OPPOSITES = { "=": "!=", "!=": "=", "=~": "!~", "!~": "=~" } as const;
/** These labels name instances that may not have run before a peak. */
const PROCESS_LABELS = [...INSTANCE_LABELS, ...VERSION_LABELS];

/** Returns the condition that narrows a peak's samples down to a label that stands out. */
export function conditionOf({ name, values, isSampleLabel }: LabelChange): Condition {
  // This drops the samples without the label, such as those of idle threads. The other endpoints
  // stay, since they show which callers all requests share.
  if (isSampleLabel) return { name, operator: "!=", value: "" };
  return values.length > 1
    ? { name, operator: "=~", value: literalPattern(values) }
    : { name, operator: "=", value: values[0]! };
}

/** Returns the condition with which a filter picks some instances, if it has one. */
export function instanceCondition(filter: readonly Condition[]): Condition | undefined {
  const picks = filter.filter(({ operator }) => operator.startsWith("="));
  return PROCESS_LABELS.flatMap((known) => picks.filter(({ name }) => name === known))[0];
}

/** Selects the instances other than `instances`, within the rest of a filter. */
export function peersOf(filter: readonly Condition[], instances: Condition): Condition[] {
  const rest = filter.filter(({ name }) => name !== instances.name && !PROCESS_LABELS.includes(name));
  return [...rest, { ...instances, operator: OPPOSITES[instances.operator] }];
}

export function selectorOf(filter: readonly Condition[]): string {
  return `{${filter.map(({ name, operator, value }) => matcher(name, operator, value)).join()}}`;
}
