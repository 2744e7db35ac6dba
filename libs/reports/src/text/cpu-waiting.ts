import { languageOf } from "@hearth/labels/sender-labels";

interface Label {
  readonly name: string;
  readonly values: readonly { readonly value: string }[];
}

export const CPU_WAITING_NOTE =
  "This profiler’s CPU time can include waiting for a processor, so it is too high on a busy machine.";

/**
 * Tells whether CPU profiles with these labels can count a thread that is ready to run, but has no
 * processor. docs/reference/senders.md has the modes in which they do.
 */
export function cpuCanIncludeWaiting(labels: readonly Label[]): boolean {
  const valuesOf = (wanted: string): string[] =>
    labels.find(({ name }) => name === wanted)?.values.map(({ value }) => value) ?? [];
  // async-profiler names its event. All but "wall" fire only while the thread runs.
  const events = valuesOf("jfr_event").filter(Boolean);
  if (events.length > 0) return events.includes("wall");
  // Nothing in a profile tells the JDK's two samplers apart, or Python's two profilers.
  return ["Java", "Python"].includes(languageOf((name) => valuesOf(name)[0]));
}
