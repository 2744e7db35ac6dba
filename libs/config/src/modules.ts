import { TARGETS } from "./schemas/process.ts";

/** Returns the output of `-modules`, which lists the valid values for `-target`, one per line. */
export function modulesText(): string {
  return `${TARGETS.map((target) => (target === "all" ? target : `${target} *`)).join("\n")}\n\nComponents marked with * are included in the target all.\n`;
}
