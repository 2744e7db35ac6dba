import { bench, group } from "mitata";

import type { LeafQuery, TimeSeriesQuery } from "../services/query-backend/src/leaf/leaf-request.ts";
import {
  runQuery,
  depsOf,
  readsOf,
  summedBlocks,
  SAMPLES,
  type StoredBlock,
  withoutSummaries,
} from "./summed-blocks.ts";

const BLOCKS = 4;
const PROFILES = 200;
const SELECTOR = {
  spanIds: [],
  traceIds: [],
  profileIds: [],
  callSite: [],
  withFunctions: [],
  withoutFunctions: [],
};
const TREE: LeafQuery = { type: "tree", selector: SELECTOR };
const PPROF: LeafQuery = { type: "pprof", selector: SELECTOR };
const TIME_SERIES: TimeSeriesQuery = {
  type: "timeSeries",
  originMs: 0,
  stepMs: 60_000,
  groupBy: [],
  callSite: [],
  exemplars: false,
  maxSeries: 0,
};

/** Some of the functions in the profiles of `goCpuProfile`. */
const FUNCTIONS = Array.from({ length: 10 }, (_, i) => `runtime.(*Handler${30 + 15 * i}).Serve`);
const FILTERED_TREE: LeafQuery = {
  type: "tree",
  selector: { ...SELECTOR, withoutFunctions: FUNCTIONS.slice(0, 1) },
};
const HISTORY: LeafQuery = { ...TIME_SERIES, selector: SELECTOR, functions: FUNCTIONS };

/**
 * Benchmarks queries with and without summaries. Each query covers the full time range of the
 * compacted blocks.
 */
export async function register(): Promise<void> {
  const blocks = summedBlocks({ blocks: BLOCKS, profiles: PROFILES });
  const without = withoutSummaries(blocks);
  const queries: readonly [string, LeafQuery, readonly StoredBlock[]][] = [
    ["flame graph, rows", TREE, without],
    ["flame graph, summaries", TREE, blocks],
    ["filtered flame graph, rows", FILTERED_TREE, without],
    ["filtered flame graph, summaries", FILTERED_TREE, blocks],
    ["pprof, rows", PPROF, without],
    ["pprof, summaries", PPROF, blocks],
    ["time series", TIME_SERIES, blocks],
    [`history of ${FUNCTIONS.length} functions`, HISTORY, blocks],
  ];
  const reads = await Promise.all(queries.map(([, query, queried]) => readsOf(query, queried)));
  const total = blocks.reduce((sum, { bytes }) => sum + bytes.length, 0);
  group(
    `${BLOCKS} blocks of ${PROFILES} profiles of ${SAMPLES} samples of 2 types, ${megabytes(total)}`,
    () => {
      for (const [i, [name, query, queried]] of queries.entries()) {
        const { bytes, requests } = reads[i]!;
        bench(`${name}, ${megabytes(bytes)} in ${requests} requests`, () =>
          runQuery(query, queried, depsOf(queried, 0)));
        const cached = depsOf(queried, 1 << 30);
        bench(`${name}, cached`, () => runQuery(query, queried, cached));
      }
    },
  );
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(2)} MB`;
}
