import { parseArgs } from "node:util";

import { runSeed } from "./run-seed.ts";

/**
 * Runs the simulation with successive seeds until one fails, and prints the result as JSON.
 * `simulate:pipeline --planted` launches this script once for each planted bug.
 */
const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "1000" },
    bug: { type: "string" },
    list: { type: "string" },
  },
});

process.stdout.write(`${JSON.stringify(await hunt(Number(values.seeds)))}\n`);

async function hunt(count: number): Promise<{ seeds: number; caught?: string }> {
  for (let seed = 0; seed < count; seed++) {
    const { violation } = await runSeed(seed);
    if (violation) return { seeds: seed + 1, caught: violation.message.split("\n")[0] ?? "" };
  }
  return { seeds: count };
}
