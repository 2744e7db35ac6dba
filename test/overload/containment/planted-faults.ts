import { join } from "node:path";

/** Returns the environment of a server whose threads misbehave as `plant-faults.cjs` describes. */
export function plantedFaults(folder: string): Record<string, string> {
  const preload = join(import.meta.dirname, "plant-faults.cjs");
  return { NODE_OPTIONS: `--require ${JSON.stringify(preload)}`, PLANTED_FAULTS: folder };
}
