import { aggregateStepMs } from "@hearth/analysis/aggregate-layout";
import { isGauge } from "@hearth/analysis/usage";
import type {
  ComparedSelection,
  DueCheck,
  Finding,
  FinishedComparison,
  PlannedComparison,
  Scan,
} from "@hearth/findings";
import {
  ALLOCATION_TYPES,
  blamesCollector,
  conclude,
  instanceGrid,
  withAllocator,
} from "@hearth/findings/conclude";
import type { CheckOutcome } from "@hearth/findings/service-contract";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";

import { fetchComparison } from "../aggregates/comparison-query.ts";
import type { SampleSelection } from "../analysis-request.ts";
import { fetchAggregates, fetchAggregateUsage, chooseSubset } from "../aggregates/aggregates-query.ts";
import { fetchLabelValues } from "../labels/label-queries.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { QueryWarnings, SourcePreference } from "../../query-context.ts";
import { labelMatchers, PROFILE_TYPE_LABEL, profileSelection } from "../../request/selectors.ts";

const SCAN_STEP_MS = 5 * 60_000;

interface Reader {
  readonly frontend: QueryFrontend;
  readonly profileTypeId: string;
  /** The name prefixes with which the tenant marks functions as its own code. */
  readonly prefixes: readonly string[];
  readonly call: MergeCall;
}

/**
 * Fetches the profiles of a regression check, and evaluates them in the analysis thread. A check
 * reads a few hours of one service, so the limit on the length of queries does not apply.
 */
export async function runCheck(
  frontend: QueryFrontend,
  { profileTypeId, check }: DueCheck,
  prefixes: readonly string[],
  context: Pick<MergeCall, "tenants" | "signal" | "plans">,
): Promise<CheckOutcome> {
  const usedIndexes = new Map<string, string>();
  const call = { ...context, warnings: new QueryWarnings(), sources: new SourcePreference(), usedIndexes };
  const reader = { frontend, profileTypeId, prefixes, call };
  const result = check.type === "scan" ? await runScan(reader, check) : await runComparison(reader, check);
  return { result, usedIndexes, warning: call.warnings.header };
}

/** Searches one version for changes, in aggregates: sums by instance group and time bucket. */
async function runScan(reader: Reader, scan: Scan): Promise<Scan> {
  const { frontend, profileTypeId, prefixes, call } = reader;
  const { side } = scan;
  const stepMs = isGauge(profileTypeId) ? aggregateStepMs(side.end - side.start, true) : SCAN_STEP_MS;
  const [selection, buckets] = [selectionOf(reader, side), { stepMs, maxStepMs: stepMs }];
  const { sample } = chooseSubset(await fetchAggregateUsage(frontend, selection, call), buckets);
  const [aggregates] = await fetchAggregates(frontend, [{ ...selection, sample }], buckets, call);
  return frontend.merger.scan({ scan, aggregates: aggregates!, profileTypeId, prefixes }, call);
}

/** Picks comparable sides, measures each pair, and concludes (docs/internals/finding-method.md). */
async function runComparison(reader: Reader, plan: PlannedComparison): Promise<FinishedComparison> {
  const { frontend, profileTypeId, call } = reader;
  const fetchInstances = (side: ComparedSelection) =>
    fetchAggregateUsage(frontend, selectionOf(reader, side), call, {
      grid: instanceGrid(plan),
      byInstance: true,
    });
  const [a, b] = await Promise.all([fetchInstances(plan.a), fetchInstances(plan.b)]);
  const chosen = await frontend.merger.sides({ request: { ...plan, profileTypeId }, a, b }, call);

  const version = plan.type === "release" || plan.type === "drift" ? plan.b.version : undefined;
  const findings = [];
  for (const pair of chosen.pairs) findings.push(await measure(reader, pair, version));

  const finished = conclude(plan, chosen, findings);
  return { ...finished, finding: await explainCollector(reader, finished) };
}

async function measure(
  reader: Reader,
  { a, b }: Record<"a" | "b", ComparedSelection>,
  version?: string,
): Promise<Finding> {
  const { frontend, profileTypeId, prefixes, call } = reader;
  const query = { profileTypeId, a: selectionOf(reader, a), b: selectionOf(reader, b) };
  return frontend.merger.check(
    { inputs: await fetchComparison(frontend, query, call), prefixes, version },
    call,
  );
}

/** If the garbage collector is a cause, the allocations of the same sides may tell why. */
async function explainCollector(reader: Reader, check: FinishedComparison): Promise<Finding> {
  const { finding } = check;
  const { range } = selectionOf(reader, check.b);
  if (!range || check.type === "recovery" || finding.allocator || !blamesCollector(finding)) return finding;
  const matchers = [
    ...labelMatchers([check.b.labelSelector], "parsing label selector"),
    { name: PROFILE_TYPE_LABEL, type: MatchType.REGEX, value: ALLOCATION_TYPES },
  ];
  const typeIds = await fetchLabelValues(
    reader.frontend,
    { name: PROFILE_TYPE_LABEL, range, matchers },
    reader.call,
  );
  const [profileTypeId] = typeIds.sort();
  return profileTypeId ? withAllocator(finding, await measure({ ...reader, profileTypeId }, check)) : finding;
}

function selectionOf(
  { frontend, profileTypeId, call }: Reader,
  { labelSelector, start, end }: ComparedSelection,
): SampleSelection {
  const { maxQueryLookbackMs } = frontend.limitsFor(call.tenants);
  const oldestMs = maxQueryLookbackMs > 0 ? frontend.clock.nowMs() - maxQueryLookbackMs : -Infinity;
  return {
    matchers: profileSelection(profileTypeId, labelSelector).matchers,
    range: end > oldestMs ? { startMs: Math.max(start, oldestMs), endMs: end - 1 } : undefined,
  };
}
