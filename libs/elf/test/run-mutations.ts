/**
 * Feeds mutated debug files to the indexer, and stops at the first unexpected error.
 *
 *   npm run suite -- debug-files [--seeds 100000] [--first 0]
 */
import { parseArgs } from "node:util";

import { indexMutation } from "./mutations.ts";

const PROGRESS_SEEDS = 10_000;

const { values } = parseArgs({
  options: { seeds: { type: "string", default: "100000" }, first: { type: "string", default: "0" } },
});
const count = Number(values.seeds);
let indexedCount = 0;
for (let done = 1; done <= count; done++) {
  if (await indexMutation(Number(values.first) + done - 1)) indexedCount++;
  if (done % PROGRESS_SEEDS === 0 || done === count)
    process.stdout.write(
      `${done} of ${count} files: ${indexedCount} indexed, ${done - indexedCount} rejected\n`,
    );
}
