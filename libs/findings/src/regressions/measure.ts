/*
 * Collects the evidence for a verdict. It normalizes the traffic of the endpoints, groups code that
 * changed together, tests each cost center (the code that a stack is charged to, usually its
 * deepest own function) against the unchanged code, and looks inside those that moved most.
 * `evaluate.ts` then decides what the numbers mean.
 *
 * A *load* is a ratio of sums over whole sides, the newer B divided by A, so it includes their
 * lengths. With equal traffic, ten minutes of B against an hour of A have a load of 1/6.
 */
import { type Aggregate, selfByFunctionNode, sumAggregates } from "@hearth/analysis";
import { sum } from "@hearth/analysis/statistics";

import { MIN_COMMON_BUCKETS } from "../thresholds.ts";
import type { Attribution } from "./attribution.ts";
import { mapSides, profileCountOf, type SideRows, type Sides } from "./row-table.ts";
import { retestIfCrowdedOut } from "./crowded-out.ts";
import { normalizeMix } from "./endpoints.ts";
import { inspectCostCenters } from "./inner-changes.ts";
import { addSubtrees } from "./subtrees.ts";
import { costCenterTableOf } from "./cost-center-table.ts";
import { movedCostCenters, testCostCenters, type CostCenterTests } from "./cost-center-tests.ts";

/** The tests of two sides, from which the verdict and the rows of a comparison follow. */
export interface Measurement {
  readonly attribution: Attribution;
  /** The sums of profiles that were tested. With known endpoints, B has the traffic mix of A. */
  readonly aggregates: Sides<readonly Aggregate[]>;
  readonly rows: Sides<SideRows>;
  /** The self value of each node of the line tree, summed over `aggregates`. */
  readonly self: Sides<Float64Array>;
  /** The same, for the nodes of the function tree. */
  readonly byFunctionNode: Sides<Float64Array>;
  readonly tests: CostCenterTests;
  /** The load that B would have if it had done as much work per second as A. */
  readonly steadyLoad: number;
  /** The load that B would have if each instance had done as much per second as one of A. */
  readonly instanceLoad: number;
  readonly isSideBySide: boolean;
  /** Whether most samples were compared within their endpoint. */
  readonly isByEndpoint: boolean;
  /** Set if functions grew as a share of the service, which this endpoint's traffic may explain. */
  readonly busierEndpoint?: string;
}

/**
 * Tests the code of two sides. Neither may be empty.
 *
 * @param totalChange - the change of the usage from A to B, including any change in load.
 * @param bucketsMs - the time buckets in which each side has profiles.
 */
export function measure(
  attribution: Attribution,
  aggregates: Sides<readonly Aggregate[]>,
  totalChange: number,
  bucketsMs: Sides<readonly number[]> = mapSides(aggregates, (side) => side.map(({ startMs }) => startMs)),
): Measurement {
  const table = costCenterTableOf(attribution, aggregates);
  const steadyLoad = table.layout.b.total / table.layout.a.total / (1 + totalChange);
  const plain = testCostCenters(table, steadyLoad);
  const mix = normalizeMix(attribution, aggregates, plain.unchanged.load);
  const even = mix ? costCenterTableOf(attribution, mix.aggregates) : table;
  const self = mapSides(mix?.aggregates ?? aggregates, (side) => sumAggregates(attribution.lines, side));
  const byFunctionNode = mapSides(self, (values) => selfByFunctionNode(attribution.functions, values));
  const refined = addSubtrees(attribution, byFunctionNode, even.layout, steadyLoad);
  const final = refined === attribution ? even : costCenterTableOf(refined, mix?.aggregates ?? aggregates);
  const first = final === table ? plain : testCostCenters(final, steadyLoad);
  const tests = retestIfCrowdedOut(refined, byFunctionNode, first, steadyLoad);
  const profiles = mapSides(table.layout, ({ rows }) => sum(rows.map(profileCountOf)));
  return {
    attribution: refined,
    aggregates: mix?.aggregates ?? aggregates,
    rows: final.layout,
    self,
    byFunctionNode,
    tests: inspectCostCenters(refined, byFunctionNode, final.layout, tests),
    steadyLoad,
    instanceLoad: profiles.b / profiles.a,
    isSideBySide: isSideBySide(bucketsMs),
    isByEndpoint: mix !== undefined && mix.labeledShare >= 0.5,
    ...(mix && movedCostCenters(plain, 1).length > 0 && { busierEndpoint: mix.busiestEndpoint }),
  };
}

function isSideBySide(bucketsMs: Sides<readonly number[]>): boolean {
  const { a, b } = mapSides(bucketsMs, (side) => new Set(side));
  const commonCount = [...a].filter((startMs) => b.has(startMs)).length;
  return commonCount >= 2 && commonCount >= MIN_COMMON_BUCKETS * Math.max(a.size, b.size);
}
