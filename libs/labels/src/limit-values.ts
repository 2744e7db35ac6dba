/*
 * Every distinct set of sample labels becomes a series, so a label such as a request ID makes a
 * series of nearly every sample. We keep a label's heaviest values (those with the largest sample
 * totals), and give all other samples one common value. Totals, stacks and the other labels stay as
 * they are.
 */
import { INSTANCE_LABELS, OVERFLOW_VALUE, WORKLOAD_LABELS, VERSION_LABELS } from "./identity.ts";
import { labelValue, withLabels, type Labels } from "./label-set.ts";

/** The label that distinguishes different instances of the same service. */
export const SESSION_LABEL = "__session_id__";

/** Merging values of these labels would mix up types, services, releases or processes. */
const NEVER_LIMITED: ReadonlySet<string> = new Set([
  "__name__",
  "service_name",
  "service.name",
  SESSION_LABEL,
  ...WORKLOAD_LABELS,
  ...VERSION_LABELS,
  ...INSTANCE_LABELS,
]);

export interface LimitedSets {
  /** The result for each given set. Sets that have become equal are the same array. */
  readonly sets: readonly Labels[];
  /** The names of the labels that had too many values. */
  readonly names: readonly string[];
}

/** Maps a label's name and value to the total weight of the sets that have it. */
type Tally = Map<string, Map<string, number>>;

/**
 * Limits the values of each label in the label sets of one profile, separately for each service.
 *
 * @param maxValues - the number of values to keep besides {@link OVERFLOW_VALUE}, or 0 for all.
 * @param weigh - returns the weight of each set. It is not called if there are few sets.
 */
export function limitLabelValues(
  sets: readonly Labels[],
  maxValues: number,
  weigh: () => ArrayLike<number>,
): LimitedSets {
  if (maxValues === 0 || sets.length <= maxValues) return { sets, names: [] };
  const weights = weigh();
  const limited = [...sets];
  const names = new Set<string>();
  const byService = Map.groupBy(sets.keys(), (index) => labelValue(sets[index]!, "service_name"));
  for (const indexes of byService.values()) {
    const tally: Tally = new Map();
    for (const index of indexes) addTo(tally, sets[index]!, weights[index]!);
    const kept = heaviestValues(tally, maxValues);
    for (const name of kept.keys()) names.add(name);
    const replace = overflowReplacer(kept);
    for (const index of indexes) limited[index] = replace(sets[index]!);
  }
  return { sets: limited, names: [...names] };
}

function addTo(tally: Tally, set: Labels, weight: number): void {
  for (const { name, value } of set) {
    if (value === OVERFLOW_VALUE || NEVER_LIMITED.has(name)) continue;
    let values = tally.get(name);
    if (values === undefined) tally.set(name, (values = new Map()));
    values.set(value, (values.get(value) ?? 0) + weight);
  }
}

/**
 * Returns the values to keep for each label that has too many. Ties go to the value that came
 * first, so that two labels that both identify a request keep the same requests, and add no series.
 */
function heaviestValues(tally: Tally, maxValues: number): Map<string, Set<string>> {
  const kept = new Map<string, Set<string>>();
  for (const [name, values] of tally) {
    if (values.size <= maxValues) continue;
    const heaviest = [...values].sort((a, b) => b[1] - a[1]).slice(0, maxValues);
    kept.set(name, new Set(heaviest.map(([value]) => value)));
  }
  return kept;
}

function overflowReplacer(kept: ReadonlyMap<string, ReadonlySet<string>>): (set: Labels) => Labels {
  const overflows = ({ name, value }: Labels[number]): boolean => kept.get(name)?.has(value) === false;
  const known = new Map<string, Labels>();
  // Keys consist of numbers, because thousands of sets may share a string of several megabytes.
  const numbers = new Map<string, number>();
  const numberOf = (text: string): number => numbers.get(text) ?? numbers.set(text, numbers.size).size - 1;
  return (set) => {
    if (!set.some(overflows)) return set;
    const replaced = set.map((label) =>
      overflows(label) ? { name: label.name, value: OVERFLOW_VALUE } : label,
    );
    let key = "";
    for (const { name, value } of replaced) key += `${numberOf(name)}=${numberOf(value)},`;
    if (!known.has(key)) known.set(key, replaced);
    return known.get(key)!;
  };
}

const SESSION_ID = /^[0-9a-fA-F]{16}$/;

/**
 * Limits the cardinality of the `__session_id__` label by reducing the ID modulo
 * `maxSessionsPerSeries`. Both the original and the reduced ID are little-endian unsigned 64-bit
 * integers, written as 16 hex digits. The label is removed if the limit is 0 or the ID is invalid.
 */
export function reduceSessionId(labels: Labels, maxSessionsPerSeries: number): Labels {
  const id = labelValue(labels, SESSION_LABEL);
  if (id === "") return labels;
  if (maxSessionsPerSeries <= 0 || !SESSION_ID.test(id)) return withLabels(labels, { [SESSION_LABEL]: "" });
  const number = Buffer.from(id, "hex");
  number.writeBigUInt64LE(number.readBigUInt64LE() % BigInt(maxSessionsPerSeries));
  return withLabels(labels, { [SESSION_LABEL]: number.toString("hex") });
}
