import { mean, sum } from "@hearth/analysis/statistics";

/** A program prints one of these twice a second, as a line of JSON. */
export interface Reading extends Readonly<Partial<Record<Quantity, number>>> {
  readonly pid: number;
  readonly unixMs: number;
}

const LEVELS = ["heldBytes", "heldObjects", "goroutines"] as const;

/** Quantities other than the levels are totals since the program's start. */
export type Quantity =
  | (typeof LEVELS)[number]
  | `${"cpu" | "runnable" | "busy" | "wall" | "wait"}Nanos`
  | "allocatedBytes"
  | "allocatedObjects"
  | "waits";

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

export function parseReadings(output: string): Reading[] {
  return Array.from(output.matchAll(/^\{.*"unixMs".*\}$/gmu), ([line]) => JSON.parse(line) as Reading);
}

/** Returns the mean of a level or the growth of a total per second, summed over all processes. */
export function truthOf(readings: readonly Reading[], quantity: Quantity, { fromMs, toMs }: Period): number {
  const within = readings.filter(({ unixMs }) => unixMs >= fromMs && unixMs <= toMs);
  const valueOf = (reading: Reading): number => reading[quantity] ?? NaN;
  const byProcess = [...Map.groupBy(within, ({ pid }) => pid).values()].map((own) => {
    if (LEVELS.some((level) => level === quantity)) return mean(own.map(valueOf));
    const [first, last] = [own[0]!, own.at(-1)!];
    return (1000 * (valueOf(last) - valueOf(first))) / (last.unixMs - first.unixMs);
  });
  return sum(byProcess);
}
