import { exactToBigInt } from "@hearth/columns";
import type { SampleGroup } from "@hearth/profile";
import { stringAt, type Symbols } from "@hearth/symbols";
import type { ConvertedExport, ConvertedProfile } from "../../src/otlp/index.ts";

/**
 * Formats a profile's type as `name:sample_type:sample_unit:period_type:period_unit`. The name
 * comes from the `__name__` label of the first sample group.
 */
export function typeOf({ header, groups }: ConvertedProfile): string {
  const [sampleType] = header.sampleTypes;
  const { type = "", unit = "" } = header.periodType ?? {};
  const name = groups[0]?.labels.find((label) => label.name === "__name__")?.value;
  return `${name}:${sampleType?.type}:${sampleType?.unit}:${type}:${unit}`;
}

/** Formats a group's labels as `{name=value …}`, omitting the labels named in `without`. */
export function labelsOf({ labels }: Pick<SampleGroup, "labels">, ...without: readonly string[]): string {
  const shown = labels.filter(({ name }) => !without.includes(name));
  return `{${shown.map(({ name, value }) => `${name}=${value}`).join(" ")}}`;
}

/**
 * Formats each sample in a group as `root;…;leaf=value`. If the sample has a span ID, `@<span ID>`
 * is appended.
 */
export function samplesOf(symbols: Symbols, group: SampleGroup): string[] {
  return Array.from({ length: group.count }, (_, i) => {
    const span = group.spanId?.subarray(i * 8, i * 8 + 8);
    const hasSpan = span?.some((byte) => byte !== 0) === true;
    const value = exactToBigInt(group.values[0]!, i);
    return `${framesOf(symbols, group.stacktrace[i]!).join(";")}=${value}${hasSpan ? `@${Buffer.from(span).toString("hex")}` : ""}`;
  });
}

/**
 * Returns the function names in a stack trace, root first. A location without a function is shown
 * as its hex address.
 */
export function framesOf(
  { strings, functions, locations, lines, stacktraces }: Symbols,
  stacktrace: number,
): string[] {
  const leafFirst: string[] = [];
  for (let at = stacktrace; at !== 0; at = stacktraces.parent[at]!) {
    const location = stacktraces.location[at]!;
    const first = locations.firstLine[location]!;
    const end = locations.firstLine[location + 1]!;
    if (first === end) leafFirst.push(`0x${locations.addressLow[location]!.toString(16)}`);
    for (let line = first; line < end; line++) {
      leafFirst.push(stringAt(strings, functions.name[lines.functionIndex[line]!]!));
    }
  }
  return leafFirst.reverse();
}

/**
 * Formats each sample group in an export as `type {labels} [samples]`, omitting the `__name__` and
 * `__otel__` labels.
 */
export function linesOf({ profiles, symbols }: ConvertedExport): string[] {
  return profiles.flatMap((profile) =>
    profile.groups.map((group) => {
      const labels = labelsOf(group, "__name__", "__otel__");
      return `${typeOf(profile)} ${labels} [${samplesOf(symbols, group).join(" ")}]`;
    }),
  );
}
