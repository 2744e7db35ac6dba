// The entry point of `npm run bench`.
import { helpOfBenchmark, MICRO, PROGRAMS } from "./benchmarks.mjs";
import { listOf, rejectName, runEntryPoint, wantsHelp } from "./entry-points.mjs";

const USAGE = `Usage: npm run bench -- NAME [options]

These benchmarks are programs. \`npm run bench -- NAME --help\` lists the options of each.

${listOf(PROGRAMS)}

These are micro-benchmarks. Name as many as you like, or \`micro\` for all of them.

${listOf(MICRO)}`;

process.exitCode = main(process.argv.slice(2));

function main(args) {
  const [first, ...rest] = args;
  if (Object.hasOwn(PROGRAMS, first)) return runEntryPoint(PROGRAMS[first], rest);
  const names = args
    .filter((arg) => !wantsHelp([arg]))
    .flatMap((name) => (name === "micro" ? Object.keys(MICRO) : name));
  if (names.length === 0) {
    console.log(USAGE);
    return 0;
  }
  const unknown = names.find((name) => !Object.hasOwn(MICRO, name));
  if (unknown === first) return rejectName("benchmark", unknown, { ...PROGRAMS, ...MICRO });
  if (unknown !== undefined) return rejectName("micro-benchmark", unknown, MICRO);
  if (!wantsHelp(args)) return runEntryPoint({ file: "bench/micro/run.ts" }, names);
  for (const name of args) if (!wantsHelp([name])) console.log(helpOfBenchmark(name));
  return 0;
}
