// Runs the command lines in its argument, and prints their results. One process runs all of them,
// because starting one for each would take five times as long.
import { runInProcess } from "../../../cli/test/run-in-process.ts";

const results = [];
for (const argv of JSON.parse(process.argv[2]!) as string[][])
  results.push(await runInProcess(argv, { env: process.env }));
process.stdout.write(JSON.stringify(results));
