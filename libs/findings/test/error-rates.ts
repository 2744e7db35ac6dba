/* Prints how often change detection is wrong in each simulated situation. */
import { report, SCENARIOS, simulate, summarize } from "./simulated-service.ts";

const SEEDS = Array.from({ length: 500 }, (_, i) => 1000 + i);

for (const [name, expected, sketch] of SCENARIOS) {
  const wrong = SEEDS.filter((seed) => summarize(report(simulate(sketch, seed))) !== expected);
  process.stdout.write(`${((100 * wrong.length) / SEEDS.length).toFixed(1).padStart(5)}%  ${name}\n`);
}
