import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { PLANTED_BUGS, type PlantedBug } from "./planted-bugs.ts";

const run = promisify(execFile);

export interface Hunted {
  readonly bug: PlantedBug;
  /** Number of seeds that were run. */
  readonly seeds: number;
  /** The violation that revealed the bug, or undefined if it was not detected. */
  readonly caught: string | undefined;
}

/**
 * Runs a separate simulator process for each planted bug. The process tries up to `maxSeeds` seeds,
 * and stops as soon as it detects the bug.
 */
export async function* huntPlanted(maxSeeds: number, only?: string): AsyncGenerator<Hunted> {
  for (const bug of PLANTED_BUGS) {
    if (only !== undefined && !bug.name.includes(only)) continue;
    const file = (name: string): string => join(import.meta.dirname, name);
    const by = bug.seenBy === "cluster" ? "cluster" : "schedules";
    const args = [
      "--no-warnings",
      "--import",
      file("plant.ts"),
      file("hunt.ts"),
      "--seeds",
      String(maxSeeds),
      "--by",
      by,
      "--bug",
      bug.name,
    ];
    const { stdout } = await run(process.execPath, args);
    const { seeds, caught } = JSON.parse(stdout) as { seeds: number; caught?: string };
    yield { bug, seeds, caught };
  }
}
