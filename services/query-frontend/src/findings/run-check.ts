import { cellStepMs } from "@hearth/analysis/cell-layout";
import { isGauge } from "@hearth/analysis/usage";
import type { DueCheck, FinishedComparison, Side } from "@hearth/findings";
import { ALLOCATION_TYPES, blamesCollector, withAllocator } from "@hearth/findings/allocator";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";

import { fetchComparison } from "../queries/cells/comparison-query.ts";
import type { SampleSelection } from "../queries/analysis-request.ts";
import { fetchCells, fetchCellUsage, sampleOf } from "../queries/cells/cells-query.ts";
import { fetchLabelValues } from "../queries/labels/label-queries.ts";
import type { CheckTask, EncodedRecord } from "../merge/findings/findings-task.ts";
import type { MergeCall } from "../merge/merger.ts";
import type { QueryFrontend } from "../query-frontend.ts";
import { labelMatchers, PROFILE_TYPE_LABEL, profileSelection } from "../request/selectors.ts";
import { describeSymbols } from "./used-symbols.ts";

const SCAN_STEP_MS = 5 * 60_000;

/**
 * Fetches the profiles of a check, and judges them in the analysis thread. A check reads a few
 * hours of one service, so the limit on the length of queries does not apply.
 */
export async function runCheck(
  frontend: QueryFrontend,
  { serviceName, profileTypeId, check }: DueCheck,
  setting: Pick<CheckTask, "prefixes" | "ownCode">,
  call: MergeCall,
): Promise<EncodedRecord> {
  const { maxQueryLookbackMs } = frontend.limitsFor(call.tenants);
  const oldestMs = maxQueryLookbackMs > 0 ? frontend.clock.nowMs() - maxQueryLookbackMs : -Infinity;
  const selectionOf = ({ labelSelector, start, end }: Side, typeId = profileTypeId): SampleSelection => ({
    matchers: profileSelection(typeId, labelSelector).matchers,
    range: end > oldestMs ? { startMs: Math.max(start, oldestMs), endMs: end - 1 } : undefined,
  });
  const usedIndexes = new Map<string, string>();
  const fetching = { ...call, usedIndexes };
  const task = () => ({
    serviceName,
    profileTypeId,
    ...setting,
    symbols: describeSymbols(usedIndexes),
    isIncomplete: call.warnings.header !== undefined || undefined,
  });
  if (check.type === "scan") {
    const { side } = check;
    const stepMs = isGauge(profileTypeId) ? cellStepMs(side.end - side.start, true) : SCAN_STEP_MS;
    const [selection, buckets] = [selectionOf(side), { stepMs, maxStepMs: stepMs }];
    const { sample } = sampleOf(await fetchCellUsage(frontend, selection, fetching), buckets);
    const [cells] = await fetchCells(frontend, [{ ...selection, sample }], buckets, fetching);
    return frontend.merger.check({ ...task(), check, cells: cells! }, call);
  }
  const compare = async (typeId: string) => {
    const query = { profileTypeId: typeId, a: selectionOf(check.a, typeId), b: selectionOf(check.b, typeId) };
    const inputs = await fetchComparison(frontend, query, fetching);
    const record = await frontend.merger.check({ ...task(), profileTypeId: typeId, check, inputs }, call);
    return { record, finished: JSON.parse(record.json) as FinishedComparison };
  };
  const { record, finished } = await compare(profileTypeId);
  const { range } = selectionOf(check.b);
  if (!range || check.type === "recovery" || !blamesCollector(finished.finding)) return record;
  const matchers = [
    ...labelMatchers([check.b.labelSelector], "parsing label selector"),
    { name: PROFILE_TYPE_LABEL, type: MatchType.REGEX, value: ALLOCATION_TYPES },
  ];
  const typeIds = await fetchLabelValues(frontend, { name: PROFILE_TYPE_LABEL, range, matchers }, call);
  const [allocationType] = typeIds.sort();
  if (allocationType === undefined) return record;
  const finding = withAllocator(finished.finding, (await compare(allocationType)).finished.finding);
  return { ...record, json: JSON.stringify({ ...finished, finding, isIncomplete: task().isIncomplete }) };
}
