/**
 * Prints how well anomalies are found in generated fleets, and fails if a goal is missed:
 *
 *   node libs/findings/test/anomalies/run.ts [--first 0] [--incidents 400] [--quiet 200] [--list]
 *
 * `--list` also prints each mistake. After tuning a threshold, measure with another `--first`.
 */
import { parseArgs } from "node:util";

import { type Outcome, tryIncident, tryQuietFleet } from "./rates.ts";

const { values } = parseArgs({
  options: {
    first: { type: "string", default: "0" },
    incidents: { type: "string", default: "400" },
    quiet: { type: "string", default: "200" },
    list: { type: "boolean", default: false },
  },
});

const seedsOf = (count: string): number[] =>
  Array.from({ length: Number(count) }, (_, i) => Number(values.first) + i);
const incidents = seedsOf(values.incidents).map(tryIncident);
const quiet = seedsOf(values.quiet).map(tryQuietFleet);

if (values.list)
  for (const { seed, kind, mistake } of [...incidents, ...quiet])
    if (mistake)
      process.stdout.write(`${seed} ${Object.values(kind ?? {}).join(", ") || "quiet"}: ${mistake}\n`);

print("all incidents", incidents, 0.95);
for (const aspect of ["type", "place", "shape", "phase"] as const)
  for (const [name, own] of Map.groupBy(incidents, ({ kind }) => kind![aspect])) print(name, own, 0.85);
print("quiet fleets", quiet, 0.95);

function print(name: string, outcomes: readonly Outcome[], goal: number): void {
  const rightCount = outcomes.filter(({ mistake }) => !mistake).length;
  const isMissed = rightCount < goal * outcomes.length;
  if (isMissed) process.exitCode = 1;
  process.stdout.write(
    `${name.padEnd(14)} ${rightCount} of ${outcomes.length} right${isMissed ? ", too few" : ""}\n`,
  );
}
