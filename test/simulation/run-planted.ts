import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { PLANTED_BUGS } from "./planted-bugs.ts";

const run = promisify(execFile);

/** The preload script that plants a bug. The metastore's own simulator uses the same script. */
const PLANT = join(import.meta.dirname, "../../libs/raft-node/test/simulation/plant.ts");

export interface Hunted {
  readonly bug: string;
  /** Number of seeds that were run. */
  readonly seeds: number;
  /** The invariant violation that revealed the bug, or undefined if the bug went undetected. */
  readonly caught: string | undefined;
}

/**
 * For each planted bug, starts a separate process that runs the simulation with successive seeds
 * until the bug is caught or `maxSeeds` is reached.
 */
export async function* huntPlanted(maxSeeds: number, only?: string): AsyncGenerator<Hunted> {
  const file = (name: string): string => join(import.meta.dirname, name);
  for (const { name } of PLANTED_BUGS) {
    if (only !== undefined && !name.includes(only)) continue;
    const { stdout } = await run(process.execPath, [
      "--no-warnings",
      "--import",
      PLANT,
      file("hunt.ts"),
      "--list",
      file("planted-bugs.ts"),
      "--seeds",
      String(maxSeeds),
      "--bug",
      name,
    ]);
    const { seeds, caught } = JSON.parse(stdout) as { seeds: number; caught?: string };
    yield { bug: name, seeds, caught };
  }
}
