/** The URL parameters that keep and drop stacks. */
export const STACK_FILTER_KINDS = ["with", "without"] as const;
export type StackFilterKind = (typeof STACK_FILTER_KINDS)[number];

/** The part of the API's `SampleFilter` that selects stacks by their functions. */
export interface StackFilter {
  readonly withFunctions: readonly string[];
  readonly withoutFunctions: readonly string[];
}

/** Reads a URL parameter, as an `Address` does. */
interface Parameters {
  readonly get: (name: string) => string;
}

type Params = Readonly<Record<StackFilterKind, string>>;

/** Function names can contain commas and spaces, so the URL separates them with line breaks. */
const SEPARATOR = "\n";

export function filteredFunctions({ get }: Parameters, kind: StackFilterKind): string[] {
  return [...new Set(get(kind).split(SEPARATOR))].filter((name) => name !== "");
}

/** Returns the filter in the URL, or undefined if all stacks are selected. */
export function stackFilterOf(address: Parameters): StackFilter | undefined {
  const withFunctions = filteredFunctions(address, "with");
  const withoutFunctions = filteredFunctions(address, "without");
  return withFunctions.length + withoutFunctions.length > 0 ? { withFunctions, withoutFunctions } : undefined;
}

/** Returns the parameters that carry the filter over to another view. */
export function stackFilterParams({ get }: Parameters): Params {
  return { with: get("with"), without: get("without") };
}

/**
 * Returns the parameters that keep or drop the stacks with a function, or that remove its filter if
 * `kind` is undefined. A function is never both kept and dropped, which would leave nothing.
 */
export function setStackFilter(address: Parameters, name: string, kind: StackFilterKind | undefined): Params {
  const listOf = (each: StackFilterKind): string =>
    [
      ...filteredFunctions(address, each).filter((other) => other !== name),
      ...(each === kind ? [name] : []),
    ].join(SEPARATOR);
  return { with: listOf("with"), without: listOf("without") };
}

/** Describes a filter in full, for the caption of an exported image. */
export function describeStackFilter({ withFunctions, withoutFunctions }: StackFilter): string {
  const parts = [
    ...withFunctions.map((name) => `with ${name}`),
    ...withoutFunctions.map((name) => `without ${name}`),
  ];
  return `stacks ${parts.join(" and ")}`;
}
