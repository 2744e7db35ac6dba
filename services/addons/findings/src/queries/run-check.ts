import { aggregateStepMs } from "@hearth/analysis/aggregate-layout";
import {
  decodeUsage,
  defaultSelector,
  HAS_STACK_TRACES,
  oneStep,
  PROFILE_TYPE_LABEL,
  type SampleSelection,
} from "@hearth/analysis/queries";
import { isGauge } from "@hearth/analysis/usage";
import { UnavailableError } from "@hearth/errors";
import type {
  AnomalyCheck,
  ComparedSelection,
  DueCheck,
  Finding,
  FinishedAnomalyCheck,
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
import { MatchType } from "@hearth/proto/hearth/metastore/v1";

import type { FindingsCall } from "../findings-call.ts";
import { runTask } from "../tasks/run-task.ts";

const SCAN_STEP_MS = 5 * 60_000;

export interface CheckOutcome {
  readonly result: Scan | FinishedComparison | FinishedAnomalyCheck;
  /** See {@link FindingsCall.detached}. */
  readonly usedIndexes: ReadonlyMap<string, string>;
  /** Set if the result may change, for example because some frames have no names yet. */
  readonly warning: string | undefined;
}

type Selections = Record<"a" | "b", ComparedSelection>;

interface Reader {
  readonly profileTypeId: string;
  /** The name prefixes with which the tenant marks functions as its own code. */
  readonly prefixes: readonly string[];
  readonly call: FindingsCall;
}

/**
 * Fetches the profiles of a regression check, and evaluates them in the analysis thread. A check
 * reads a few hours of one service, so the limit on the length of queries does not apply.
 *
 * @throws {UnavailableError} if profiles may be missing, which could fake a regression or hide one.
 */
export async function runCheck(
  { profileTypeId, check }: DueCheck,
  prefixes: readonly string[],
  { call, usedIndexes }: ReturnType<FindingsCall["detached"]>,
): Promise<CheckOutcome> {
  const reader = { profileTypeId, prefixes, call };
  const result = await run(reader, check);
  if (call.warnings.lacksProfiles) throw new UnavailableError(call.warnings.header!);
  return { result, usedIndexes, warning: call.warnings.header };
}

function run(reader: Reader, check: DueCheck["check"]): Promise<CheckOutcome["result"]> {
  if (check.type === "anomaly") return runAnomalyCheck(reader, check);
  return check.type === "scan" ? runScan(reader, check) : runComparison(reader, check);
}

async function runAnomalyCheck(reader: Reader, check: AnomalyCheck): Promise<FinishedAnomalyCheck> {
  const { inputs, buffers } = await fetchSides(reader, check);
  const task = { inputs, prefixes: reader.prefixes, isAgainstPeers: check.isAgainstPeers };
  return { ...check, ...(await runTask(reader.call, "anomaly", task, buffers)) };
}

/** Searches one version for changes, in aggregates: sums by instance group and time bucket. */
async function runScan(reader: Reader, scan: Scan): Promise<Scan> {
  const { profileTypeId, prefixes, call } = reader;
  const { side } = scan;
  const stepMs = isGauge(profileTypeId) ? aggregateStepMs(side.end - side.start, true) : SCAN_STEP_MS;
  const inputs = await call.fetchAggregates(selectionOf(reader, side), stepMs);
  return runTask(call, "scan", { ...inputs, scan, profileTypeId, prefixes }, inputs.aggregates);
}

/** Picks comparable sides, measures each pair, and concludes (docs/internals/finding-method.md). */
async function runComparison(reader: Reader, plan: PlannedComparison): Promise<FinishedComparison> {
  const { profileTypeId, call } = reader;
  const fetchInstances = (side: ComparedSelection) => {
    const { range, matchers } = selectionOf(reader, side);
    const layout = { grid: instanceGrid(plan), byInstance: true };
    return call.fetchUsage({ range, matchers: [...matchers, HAS_STACK_TRACES], ...layout });
  };
  const [a, b] = await Promise.all([fetchInstances(plan.a), fetchInstances(plan.b)]);
  const chosen = await runTask(call, "sides", { request: { ...plan, profileTypeId }, a, b }, [
    ...a.reports,
    ...b.reports,
  ]);

  const version = plan.type === "release" || plan.type === "drift" ? plan.b.version : undefined;
  const findings = [];
  for (const pair of chosen.pairs) findings.push(await measure(reader, pair, version));

  const finished = conclude(plan, chosen, findings);
  return { ...finished, finding: await explainCollector(reader, finished) };
}

async function measure(reader: Reader, sides: Selections, version?: string): Promise<Finding> {
  const { inputs, buffers } = await fetchSides(reader, sides);
  return runTask(reader.call, "check", { inputs, prefixes: reader.prefixes, version }, buffers);
}

async function fetchSides(reader: Reader, { a, b }: Selections) {
  const { profileTypeId, call } = reader;
  const query = { profileTypeId, a: selectionOf(reader, a), b: selectionOf(reader, b) };
  const inputs = await call.fetchComparison(query);
  return { inputs, buffers: [...inputs.a.aggregates, ...inputs.b.aggregates] };
}

/** If the garbage collector is a cause, the allocations of the same sides may tell why. */
async function explainCollector(reader: Reader, check: FinishedComparison): Promise<Finding> {
  const { finding } = check;
  const { range } = selectionOf(reader, check.b);
  if (!range || check.type === "recovery" || finding.allocator || !blamesCollector(finding)) return finding;
  const matchers = [
    ...reader.call.parseMatchers(check.b.labelSelector),
    { name: PROFILE_TYPE_LABEL, type: MatchType.REGEX, value: ALLOCATION_TYPES },
  ];
  const query = { range, matchers, grid: oneStep(range), groupBy: [PROFILE_TYPE_LABEL] };
  const { groups } = decodeUsage(await reader.call.fetchUsage(query));
  const [profileTypeId] = groups.map(({ labels }) => labels[PROFILE_TYPE_LABEL] ?? "").sort();
  return profileTypeId ? withAllocator(finding, await measure({ ...reader, profileTypeId }, check)) : finding;
}

function selectionOf(
  { profileTypeId, call }: Reader,
  { labelSelector, start, end }: ComparedSelection,
): SampleSelection {
  const { maxQueryLookbackMs } = call.limits;
  const oldestMs = maxQueryLookbackMs > 0 ? call.clock.nowMs() - maxQueryLookbackMs : -Infinity;
  const matchers = call.parseMatchers(labelSelector, profileTypeId);
  return {
    matchers,
    selector: defaultSelector(matchers),
    range: end > oldestMs ? { startMs: Math.max(start, oldestMs), endMs: end - 1 } : undefined,
  };
}
