import type { Labels } from "@hearth/labels";
import { COMMON_HEAP_IDS } from "@hearth/labels/known-types";
import { encodeLabelSets } from "@hearth/labels/sets";
import { SeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import { type Clock, type Encoding, TimeSlicer } from "@hearth/runtime";
import { fairnessKeyOf } from "@hearth/tenancy";

import type { EncodedLabelSets } from "../../merge/labels/label-responses.ts";
import { LABEL_SECTIONS } from "../../plan/planned-blocks.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { compileMatchers, type Matcher, PROFILE_TYPE_LABEL } from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";

export interface LabelScope {
  readonly range: QueryRange;
  readonly matchers: readonly Matcher[];
}

/**
 * Returns the common IDs of live heaps that a list of profile types may gain: those that the
 * matchers do not exclude. See `commonHeapId`.
 */
export function offeredHeapIds(matchers: readonly Matcher[]): string[] {
  const ofType = compileMatchers(matchers.filter(({ name }) => name === PROFILE_TYPE_LABEL));
  return [...COMMON_HEAP_IDS.values()].filter((id) => ofType.every((matcher) => matcher.matches(id)));
}

/** Returns the label names of matching series, possibly with duplicates. */
export async function fetchLabelNames(
  frontend: QueryFrontend,
  query: LabelScope,
  call: QueryCall,
): Promise<string[]> {
  const scope = { tenants: call.tenants, ...query, sections: LABEL_SECTIONS };
  return frontend.executor.labels(scope, { case: "labelNames", value: {} }, call);
}

/** Returns the values of one label for matching series, possibly with duplicates. */
export async function fetchLabelValues(
  frontend: QueryFrontend,
  { name, ...query }: LabelScope & { readonly name: string },
  call: MergeCall,
): Promise<string[]> {
  const scope = { tenants: call.tenants, ...query, sections: LABEL_SECTIONS };
  return frontend.executor.labels(scope, { case: "labelValues", value: { name } }, call);
}

/**
 * Fetches the label sets of the matching series. Returns the backends' reports for the caller to
 * merge.
 *
 * @param labelNames - the labels to include, or an empty list to include all labels.
 */
export async function fetchSeries(
  frontend: QueryFrontend,
  { labelNames, ...query }: LabelScope & { readonly labelNames: readonly string[] },
  call: QueryCall,
): Promise<EncodedLabelSets> {
  const allowedDownsampling = {
    reads: "totals",
    minutes: labelNames.length > 0,
    hours: true,
    exactShare: 1 / 4,
  } as const;
  const reports = await frontend.executor.run(
    { tenants: call.tenants, ...query, sections: LABEL_SECTIONS, allowedDownsampling },
    { case: "series", value: { labelNames: [...labelNames] } },
    call,
  );
  return reports.flatMap(({ report }) => (report.case === "series" ? [report.value] : []));
}

/**
 * Returns the label sets of all datasets as an encoded `SeriesResponse`. This normally needs only
 * the metastore, but it falls back to reading the blocks if a deletion affects the datasets.
 */
export async function listDatasetLabels(
  frontend: QueryFrontend,
  {
    range,
    labelNames,
    withTypeLabels = false,
  }: { range: QueryRange; labelNames: readonly string[]; withTypeLabels?: boolean },
  format: Encoding,
  call: QueryCall,
): Promise<Uint8Array> {
  const { executor, merger, clock } = frontend;
  const scope = { tenants: call.tenants, range, matchers: [], sections: [] };
  const options = {
    onlyClassicNames: false,
    onlyLabelled: false,
    withTypeLabels,
    heapIds: offeredHeapIds([]),
  };
  const merge = (reports: EncodedLabelSets, indexSets?: Labels[]) =>
    merger.run("labelSets", { reports, indexSets, options, format }, call);
  const fromIndex = async (): Promise<Uint8Array | undefined> => {
    const sets = (await executor.datasetLabels(scope, labelNames, call))?.map(({ labels }) => labels);
    if (!sets) return undefined;
    // The main thread sorts a short list itself. A long one is encoded for a worker thread.
    return isShort(sets) ? merge([], sets) : merge(await encodedInChunks(sets, clock));
  };
  const merged = await executor.indexLists.run(fairnessKeyOf(call.tenants), fromIndex, call.signal);
  return merged ?? merge(await fetchSeries(frontend, { ...scope, labelNames }, call));
}

const SETS_PER_CHUNK = 1000;
const MAX_SHORT_VALUE_LENGTH = 256;

/** Sorting takes time for each set, and for each character that their values have in common. */
function isShort(sets: readonly Labels[]): boolean {
  return (
    sets.length <= SETS_PER_CHUNK &&
    sets.every((set) => set.every(({ value }) => value.length <= MAX_SHORT_VALUE_LENGTH))
  );
}

/**
 * Encodes label sets in chunks, yielding to the event loop between chunks. There may be thousands
 * of services, each with its own label sets, so encoding them all at once could stall the main
 * thread.
 */
async function encodedInChunks(sets: readonly Labels[], clock: Clock): Promise<EncodedLabelSets> {
  const slicer = new TimeSlicer(clock);
  const parts: Uint8Array[] = [];
  for (let at = 0; at < sets.length; at += SETS_PER_CHUNK) {
    const labelSets = sets.slice(at, at + SETS_PER_CHUNK);
    // The metastore has already limited the size of the list.
    parts.push(encodeLabelSets(labelSets, SeriesReportSchema.field.labelSets.number, () => {}));
    await slicer.yieldIfDue();
  }
  return parts;
}
