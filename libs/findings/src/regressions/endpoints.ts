/*
 * If one endpoint gets more traffic, its functions gain share although no code changed. Where
 * samples name their endpoint, we measure the load (growth in work) of each endpoint, and rescale
 * the newer side B to the traffic mix of side A.
 *
 * The language's runtime, such as the garbage collector, works for all endpoints, but its samples
 * mostly name none. Rescaling it with the little other code that names no endpoint would be wrong,
 * so we rescale it such that it keeps its proportion to all code.
 */
import type { Aggregate } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import { MIN_DOMINANT_SHARE, MIN_ENDPOINT_SHARE, MIN_REFERENCE_SHARE } from "../thresholds.ts";
import { type Attribution, RUNTIME } from "./attribution.ts";
import { addColumns, type Column, largerShare, mapSides, ratioOf, type Sides, totalOf } from "./row-table.ts";
import { type CostCenterTable, costCenterTableOf, findUnchangedCode } from "./cost-center-table.ts";

export interface NormalizedMix {
  /** The aggregates of both sides, as if the traffic mix had not changed. */
  readonly aggregates: Sides<readonly Aggregate[]>;
  /** The endpoint whose traffic added the most, beyond the overall change in load. */
  readonly busiestEndpoint: string;
  /** The share of side B whose endpoint is known. */
  readonly labeledShare: number;
}

/**
 * Normalizes the traffic mix. Endpoints that exist on only one side are left out, since there is
 * nothing to compare them with. Returns undefined if the labels don't allow a comparison.
 *
 * @param load - the load of the whole service.
 */
export function normalizeMix(
  attribution: Attribution,
  aggregates: Sides<readonly Aggregate[]>,
  load: number,
): NormalizedMix | undefined {
  const totals = mapSides(aggregates, totalOf);
  const endpoints = [...groupByEndpoint(aggregates, totals)].map(([name, sides]) => ({
    name,
    sides,
    ...mapSides(sides, totalOf),
  }));
  const common = endpoints.filter(({ a, b }) => a > 0 && b > 0);
  const kept = mapSides(totals, (_, side) => sum(common.map((endpoint) => endpoint[side])));
  if (endpoints.length < 2 || kept.a < totals.a / 2 || kept.b < totals.b / 2) return undefined;
  const minReference = MIN_REFERENCE_SHARE * totals.a;
  const measured = common.map((endpoint) => ({
    ...endpoint,
    load: endpointLoad(costCenterTableOf(attribution, endpoint.sides), load, minReference),
  }));
  const meanLoad = sum(measured.map((endpoint) => endpoint.a * endpoint.load)) / kept.a;
  // Each side's total without the runtime, after B's endpoints have been rescaled.
  const evenCode = {
    a: sum(measured.map(({ sides }) => codeTotal(attribution, sides.a))),
    b: sum(measured.map((each) => (codeTotal(attribution, each.sides.b) * meanLoad) / each.load)),
  };
  const codeFactors = mapSides(
    evenCode,
    (total, side) => total / codeTotal(attribution, aggregates[side]) || 1,
  );
  const runtime = codeFactors.b / codeFactors.a;
  const addedBy = (endpoint: (typeof endpoints)[number]): number => endpoint.b - endpoint.a * load;
  const named = endpoints.filter(({ name }) => name !== "");
  return {
    aggregates: {
      a: measured.flatMap(({ sides }) => sides.a),
      b: measured.flatMap((endpoint) =>
        endpoint.sides.b.map((aggregate) =>
          scale(attribution, aggregate, { code: meanLoad / endpoint.load, runtime }),
        ),
      ),
    },
    busiestEndpoint: largest(named, addedBy)?.name ?? "",
    labeledShare: sum(named.map(({ b }) => b)) / totals.b,
  };
}

/** Small endpoints share the empty name with the samples that have none. */
function groupByEndpoint(
  aggregates: Sides<readonly Aggregate[]>,
  totals: Sides<number>,
): Map<string, Sides<Aggregate[]>> {
  const named = mapSides(aggregates, (side) =>
    Map.groupBy(side, ({ labels }) => Object.values(labels).join(" ")),
  );
  const endpoints = new Map<string, Sides<Aggregate[]>>();
  for (const name of new Set([...named.a.keys(), ...named.b.keys()])) {
    const sides = mapSides(named, (byName) => byName.get(name) ?? []);
    const share = Math.max(totalOf(sides.a) / totals.a, totalOf(sides.b) / totals.b);
    const key = share >= MIN_ENDPOINT_SHARE ? name : "";
    const endpoint = endpoints.get(key) ?? { a: [], b: [] };
    for (const side of ["a", "b"] as const)
      for (const aggregate of sides[side]) endpoint[side].push(aggregate);
    endpoints.set(key, endpoint);
  }
  return endpoints;
}

function endpointLoad(table: CostCenterTable, serviceLoad: number, minReference: number): number {
  // A function that dominates its endpoint can double without changing its share much. It must not
  // pass for traffic if the rest of the endpoint stayed closer to the load of the service.
  const main = table.costCenters.find(
    (costCenter) => largerShare(table.layout, costCenter) >= MIN_DOMINANT_SHARE,
  );
  const costCenters = table.costCenters.filter((costCenter) => costCenter !== main);
  const reference = addColumns(table.layout, [table.rest, ...costCenters]);
  const distanceOf = (column: Column): number => Math.abs(Math.log(ratioOf(column) / serviceLoad));
  const isAlone = main && sum(reference.a) >= minReference && distanceOf(reference) < distanceOf(main) / 2;
  return findUnchangedCode(isAlone ? { ...table, costCenters } : table, serviceLoad).load;
}

function isRuntime({ costItems, costItemOf }: Attribution, node: number): boolean {
  return costItems[costItemOf[node]!]!.costCenter === RUNTIME;
}

/** Adds up the aggregates without the runtime. */
function codeTotal(attribution: Attribution, aggregates: readonly Aggregate[]): number {
  let total = 0;
  for (const { nodes, values } of aggregates)
    for (let i = 0; i < nodes.length; i++) if (!isRuntime(attribution, nodes[i]!)) total += values[i]!;
  return total;
}

function scale(
  attribution: Attribution,
  aggregate: Aggregate,
  factors: Record<"code" | "runtime", number>,
): Aggregate {
  const factorOf = (i: number): number =>
    isRuntime(attribution, aggregate.nodes[i]!) ? factors.runtime : factors.code;
  return { ...aggregate, values: Float64Array.from(aggregate.values, (value, i) => value * factorOf(i)) };
}
