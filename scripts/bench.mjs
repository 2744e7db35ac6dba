// The entry point of `npm run bench`.
import { listOf, refuseName, runEntryPoint, wantsHelp } from "./entry-points.mjs";

/** The benchmarks that are programs of their own. */
const PROGRAMS = {
  backlog: {
    about: "Compacts a backlog of segments while profiles arrive.",
    needs: "Linux",
    file: "bench/backlog/run.ts",
  },
  cluster: { about: "Compares one process with a cluster of 14.", file: "bench/cluster/run.ts" },
  findings: {
    about: "Measures the background checks for regressions against ingest, and the start page.",
    needs: "Linux",
    file: "bench/findings/run.ts",
  },
  otlp: {
    about: "Measures a large OTLP export.",
    needs: "Linux and a running server",
    file: "bench/otlp/run.ts",
  },
  raft: { about: "Measures the metastore's log on one node and on three.", file: "bench/raft/run.ts" },
  scale: {
    about: "Runs the load of a very large installation through the planning code.",
    nodeFlags: ["--expose-gc"],
    file: "bench/scale/run.ts",
  },
  ui: { about: "Measures the UI against its budgets.", needs: "Chromium", file: "test/ui/budgets/run.ts" },
  upload: { about: "Measures the upload of large files.", needs: "Linux", file: "bench/upload/run.ts" },
};

/** The micro-benchmarks. Each is a file `bench/NAME.bench.ts`. */
const MICRO = {
  analysis: { about: "Analyzes and compares large call trees." },
  auth: { about: "Checks a token, in a small file and a large one." },
  cells: { about: "Sums samples into cells, and ranks the functions of many services." },
  folded: { about: "Parses folded stacks." },
  "label-queries": { about: "Lists the values of a label." },
  labels: { about: "Hashes, sorts and relabels labels." },
  "merge-blocks": { about: "Merges segments and blocks." },
  metastore: { about: "Registers blocks and appends to the log, durably." },
  "object-store": { about: "Writes and reads objects in a folder." },
  "otlp-convert": { about: "Decodes and converts an OTLP export." },
  placement: { about: "Chooses shards and segment writers." },
  pprof: { about: "Encodes and decodes pprof." },
  prepare: { about: "Prepares a pushed profile for storage." },
  rollups: { about: "Queries blocks that hold sums." },
  rpc: { about: "Makes concurrent calls over each transport." },
  segments: { about: "Builds, merges and queries segments of both formats." },
  "segment-writer": { about: "Plans a flush and builds a segment." },
  symbolizer: { about: "Indexes debug files, and names addresses." },
  telemetry: { about: "Writes log lines and updates metrics." },
  tiers: { about: "Sums old profiles into tiers." },
  tree: { about: "Merges, truncates and encodes trees." },
};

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
  if (unknown === first) return refuseName("benchmark", unknown, { ...PROGRAMS, ...MICRO });
  if (unknown !== undefined) return refuseName("micro-benchmark", unknown, MICRO);
  if (!wantsHelp(args)) return runEntryPoint({ file: "bench/run.ts" }, names);
  console.log(`Usage: npm run bench -- ${args.filter((arg) => !wantsHelp([arg])).join(" ")}\n`);
  console.log(listOf(Object.fromEntries(names.map((name) => [name, MICRO[name]]))));
  return 0;
}
