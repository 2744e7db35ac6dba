/** Compares the functions of all services with the period of the same length before. */
import { isSamplingNoise } from "@hearth/analysis/estimate";

import { formatChange, formatSigned, type Format } from "./numbers.ts";
import type { Ranking } from "./rankings.ts";
import type { TimeRange } from "./time-range.ts";
import { formatDuration } from "./times.ts";

export interface FunctionChange {
  readonly previousAmount: number;
  /**
   * The amount now minus `previousAmount`. It is absent if the error of an estimate could explain
   * it.
   */
  readonly change?: number;
}

/** Fetches the ranking of only some functions, for another range. */
export type FetchNamed = (range: TimeRange, functionNames: string[]) => Promise<Ranking>;

export const NO_EARLIER_DATA = "no earlier data";

/** A smaller relative change is called "same", as it is for a service. */
const MIN_CHANGE = 0.05;
/** With profiles for less than this share of the previous period, its mean says too little. */
const MIN_COVERED_SHARE = 0.5;
/** A request may have 1 MiB, and a character takes up to three bytes. */
const MAX_REQUEST_CHARACTERS = 300_000;

/**
 * Returns the change of each of the ranking's functions by name, or an empty map if the previous
 * period has too little data. The functions are asked for by name, because one that has risen may
 * have been far down the list.
 */
export async function fetchChanges(
  ranking: Ranking,
  { fromMs, toMs }: TimeRange,
  fetchNamed: FetchNamed,
): Promise<Map<string, FunctionChange>> {
  const changes = new Map<string, FunctionChange>();
  const lengthMs = toMs - fromMs;
  if (fromMs <= lengthMs) return changes;
  const amounts = amountsByName(ranking);
  for (const names of batchesOf(amounts.keys())) {
    const previous = await fetchNamed({ fromMs: fromMs - lengthMs, toMs: fromMs }, names);
    if (!previous.totalAmount || (previous.coveredMs ?? 0) < MIN_COVERED_SHARE * lengthMs) return new Map();
    const previousAmounts = amountsByName(previous);
    const samplingAmount = Math.max(ranking.samplingAmount ?? 0, previous.samplingAmount ?? 0);
    for (const name of names) {
      const [previousAmount, amount] = [previousAmounts.get(name) ?? 0, amounts.get(name)!];
      const isNoise = isSamplingNoise(previousAmount, amount, samplingAmount);
      changes.set(name, { previousAmount, ...(!isNoise && { change: amount - previousAmount }) });
    }
  }
  return changes;
}

/** Returns the title of the column, such as "vs. previous 3 h". */
export function changeTitle({ fromMs, toMs }: TimeRange): string {
  return `vs. previous ${formatDuration(toMs - fromMs)}`;
}

/** Words a change, such as "+0.50 cores" and "+25%". Without a clear one, `amount` is empty. */
export function describeChange(
  { previousAmount, change }: FunctionChange,
  format: Format,
): { readonly amount: string; readonly words: string; readonly tone: "more" | "less" | "quiet" } {
  if (change === undefined) return { amount: "", words: "within the error", tone: "quiet" };
  if (Math.abs(change) < MIN_CHANGE * previousAmount) return { amount: "", words: "same", tone: "quiet" };
  const amount = formatSigned(change, format);
  return { amount, words: formatChange(change / previousAmount), tone: change > 0 ? "more" : "less" };
}

function amountsByName({ functions = [] }: Ranking): Map<string, number> {
  return new Map(functions.map(({ name = "", amount = 0 }) => [name, amount]));
}

function batchesOf(names: Iterable<string>): string[][] {
  const batches: string[][] = [];
  let characters = Infinity;
  for (const name of names) {
    const size = JSON.stringify(name).length + 1;
    if (characters + size > MAX_REQUEST_CHARACTERS) {
      batches.push([]);
      characters = 0;
    }
    batches.at(-1)!.push(name);
    characters += size;
  }
  return batches;
}
