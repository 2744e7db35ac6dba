/*
 * Has the words for the four fields of an explanation. The command and MCP print them as lines, and
 * the UI shows them side by side.
 */
import type { ChangeExplanation, PeakExplanation } from "@hearth/findings";
import { changeText, describeAmount } from "@hearth/findings/amounts";
import { isGauge } from "@hearth/labels/known-types";

import { isUserLabel, parseFilters, withoutBraces } from "./filters.ts";
import { shortVersion } from "./verdicts.ts";

/** Our own words, or an untrusted name from a profile. */
export type FieldPart = string | { readonly kind: "function" | "value"; readonly text: string };

export interface Field {
  readonly title: string;
  readonly parts: readonly FieldPart[];
}

/** Says why a peak has no call path. */
export const PEAK_NOTES: Readonly<Record<PeakExplanation["outcome"], string>> = {
  explained: "",
  usual: "That is within the usual variation.",
  instances_changed: "Instances have come or gone, which moves the mean.",
  no_samples: "There are no samples in that time.",
  no_baseline: "There is no time to compare with. Choose a longer time range.",
};

/**
 * Returns how much, where and the call path, as far as they are known. The fourth field, the line,
 * needs no words.
 */
export function fieldsOf(explanation: ChangeExplanation): Field[] {
  return [
    { title: "How much", parts: [describeAmount(explanation.amount)] },
    { title: "Where", parts: describePlace(explanation) },
    { title: "Call path", parts: describePath(explanation) },
  ].filter(({ parts }) => parts.length > 0);
}

function describePlace({ place, amount }: ChangeExplanation): FieldPart[] {
  if (!place) return [];
  const filters = parseFilters(withoutBraces(place.labelSelector)).filters.filter(
    ({ name, value }) =>
      isUserLabel(name) && value !== "" && !place.labels.some((each) => each.name === name),
  );
  const places = [
    ...filters.map(({ name, operator, value }) => [valuePart(name + operator + shortVersion(value))]),
    ...place.labels.map(({ name, values, change }) => [
      valuePart(`${name}=${values.map(shortVersion).join(" or ")}`),
      // The amount of a gauge is already that of the place.
      isGauge(amount.profileTypeId) ? "" : ` (${changeText(change, amount)})`,
    ]),
  ];
  return places.length > 0 ? joined(places, ", ") : ["The service as a whole"];
}

function describePath({ callPath, amount }: ChangeExplanation): FieldPart[] {
  if (!callPath) return [];
  const { frames, change, isEven } = callPath;
  if (frames.length === 0) return [isEven ? "Spread evenly across the code" : "No function stands out"];
  const path = frames.map((text): FieldPart[] => [{ kind: "function", text }]);
  return [...joined(path, " → "), change === undefined ? "" : ` (${changeText(change, amount)})`];
}

function valuePart(text: string): FieldPart {
  return { kind: "value", text };
}

function joined(items: readonly FieldPart[][], separator: string): FieldPart[] {
  return items.flatMap((parts, index) => (index === 0 ? parts : [separator, ...parts]));
}
