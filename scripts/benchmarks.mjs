import { listOf, usageOf } from "./entry-points.mjs";

/** The benchmarks that are programs of their own. */
export const PROGRAMS = {
  aging: {
    about: "Queries and merges days of a busy service whose stacks keep growing.",
    needs: "Linux",
    file: "bench/system/aging/run.ts",
  },
  backlog: {
    about: "Compacts a backlog of segments while profiles arrive.",
    needs: "Linux",
    file: "bench/system/backlog/run.ts",
  },
  charts: {
    about: "Compares what Grafana's charts cost with and without an aggregation.",
    needs: "Linux",
    file: "bench/system/charts/run.ts",
  },
  cluster: { about: "Compares one process with a cluster of 14.", file: "bench/system/cluster/run.ts" },
  estimates: {
    about: "Checks estimates of real profiles against exact results.",
    needs: "Linux, and profiles recorded with a JDK and Go",
    file: "bench/system/estimates/run.ts",
  },
  everyday: {
    about: "Measures new queries during steady ingest, on any Pyroscope-compatible servers.",
    needs: "Linux",
    file: "bench/system/everyday/run.ts",
  },
  findings: {
    about: "Measures the background checks for regressions against ingest, and the start page.",
    needs: "Linux",
    file: "bench/system/findings/run.ts",
  },
  fleet: {
    about: "Measures the start page, the Functions tab and a span search for 500 cores.",
    needs: "Linux",
    file: "bench/fleet/run.ts",
  },
  "index-memory": {
    about: "Measures the metastore's index for months of a fleet.",
    nodeFlags: ["--expose-gc"],
    file: "bench/system/index-memory/run.ts",
  },
  "log-memory": {
    about: "Shows whether the memory of the metastore's log levels off.",
    needs: "Linux",
    nodeFlags: ["--expose-gc", "--max-semi-space-size=4"],
    file: "bench/system/log-memory/run.ts",
  },
  otlp: {
    about: "Measures a large OTLP export.",
    needs: "Linux and a running server",
    file: "bench/system/otlp/run.ts",
  },
  peak: {
    about: "Compares what explaining a peak costs with a flame graph.",
    needs: "Linux",
    file: "bench/system/peak/run.ts",
  },
  raft: { about: "Measures the metastore's log on one node and on three.", file: "bench/system/raft/run.ts" },
  recovery: {
    about: "Rebuilds the index of 100,000 blocks from a slow bucket.",
    needs: "Linux",
    file: "bench/system/recovery/run.ts",
  },
  "sample-labels": {
    about: "Measures what threads, classes and request IDs add to ingest.",
    file: "bench/system/sample-labels/run.ts",
  },
  scale: {
    about: "Runs the load of a very large installation through the planning code.",
    nodeFlags: ["--expose-gc"],
    file: "bench/system/scale/run.ts",
  },
  ui: { about: "Measures the UI against its budgets.", needs: "Chromium", file: "test/ui/budgets/run.ts" },
  upload: {
    about: "Measures the upload of large files.",
    needs: "Linux",
    file: "bench/system/upload/run.ts",
  },
};

/** The micro-benchmarks. Each is a file `bench/micro/NAME.bench.ts`. */
export const MICRO = {
  analysis: { about: "Analyzes and compares large call trees." },
  auth: { about: "Checks a token, in a small file and a large one." },
  aggregates: { about: "Sums samples into aggregates, and ranks the functions of many services." },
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
  rpc: { about: "Makes concurrent calls over each transport." },
  segments: { about: "Builds, merges and queries segments, as logs and merged." },
  "segment-writer": { about: "Plans a flush and builds a segment." },
  symbolizer: { about: "Indexes debug files, and names addresses." },
  telemetry: { about: "Writes log lines and updates metrics." },
  downsampling: { about: "Downsamples old profiles." },
  tree: { about: "Merges, truncates and encodes trees." },
};

/** Returns the help of a benchmark, or undefined if it is a program that prints its own. */
export function helpOfBenchmark(name) {
  if (Object.hasOwn(PROGRAMS, name)) return usageOf(PROGRAMS[name].file);
  return `Usage: npm run bench -- ${name}\n\n${listOf(name === "micro" ? MICRO : { [name]: MICRO[name] })}\n`;
}
