import { indexServices, reportTopFunctions, sumFunctions, totalsOf } from "@hearth/analysis";
import { decodeAggregates } from "@hearth/analysis/queries";
import { ENDPOINT_LABELS } from "@hearth/labels/identity";
import { bench, group } from "mitata";

import type { LeafQuery } from "../../services/query-backend/src/leaf/leaf-request.ts";
import { depsOf, summedBlocks, runQuery, SAMPLES } from "../support/summed-blocks.ts";
import { queryOf } from "../../services/query-backend/test/support/leaf-requests.ts";

const BLOCKS = 4;
const PROFILES = 200;
const SERVICES = 100;

const ONE_AGGREGATE = { maxOptionalValues: 100, maxAggregates: Infinity, maxSums: Infinity };
const LAYOUTS: Readonly<Record<string, LeafQuery>> = {
  "one aggregate": queryOf("aggregates", ONE_AGGREGATE),
  "a tenth of the profiles": queryOf("aggregates", {
    ...ONE_AGGREGATE,
    sample: { periodMs: 75_000, windowMs: 7500, share: 1 },
  }),
  "a comparison": queryOf("aggregates", {
    ...ONE_AGGREGATE,
    stepMs: 300_000n,
    byInstanceGroup: true,
    optionalGroupBy: [...ENDPOINT_LABELS],
  }),
};

const TOP_FUNCTIONS = {
  profileTypeId: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
  divisorMs: 3_600_000,
  measure: "own",
  maxFunctions: 100,
  search: "",
  prices: { perCoreHour: 0, perGbHour: 0, currency: "" },
} as const;

/** Benchmarks the aggregates query in the backend, and what the frontend does with its report. */
export async function register(): Promise<void> {
  const blocks = summedBlocks({ blocks: BLOCKS, profiles: PROFILES });
  const cached = depsOf(blocks, 1 << 30);
  const columnsOf = async (query: LeafQuery): Promise<Uint8Array> => {
    const { report } = (await runQuery(query, blocks, cached)).reports[0]!;
    return report.case === "aggregates" ? report.value.columns : new Uint8Array(0);
  };
  const reports = await Promise.all(Object.values(LAYOUTS).map(columnsOf));
  group(`${BLOCKS} blocks of ${PROFILES} profiles of ${SAMPLES} samples`, () => {
    bench("tree, for reference", () => runQuery(queryOf("tree"), blocks, depsOf(blocks, 0)));
    for (const [i, [name, query]] of Object.entries(LAYOUTS).entries()) {
      bench(name, () => runQuery(query, blocks, depsOf(blocks, 0)));
      bench(`${name}, cached`, () => runQuery(query, blocks, cached));
      bench(`${name}, decoding ${(reports[i]!.length / 1e6).toFixed(1)} MB`, () =>
        decodeAggregates([reports[i]!]));
    }
  });
  const { tree, aggregates } = decodeAggregates([reports[0]!]);
  const fleet = Array.from({ length: SERVICES }, (_, i) => ({
    ...aggregates[0]!,
    labels: { service_name: `s${i}` },
  }));
  group(
    `${SERVICES} services with ${tree.parent.length} nodes and ${tree.names.length} functions each`,
    () => {
      bench("top functions", () => {
        const services = Array.from(
          indexServices({ tree, aggregates: fleet }, []),
          ([service, index]) => [service, totalsOf(index, sumFunctions(index, index.tree.self))] as const,
        );
        return reportTopFunctions([[TOP_FUNCTIONS.profileTypeId, services]], TOP_FUNCTIONS);
      });
    },
  );
}
