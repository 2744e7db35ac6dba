import { encodeLabelSets } from "@hearth/labels/sets";
import type { LabelSet } from "@hearth/proto/hearth/metastore/v1";
import { SeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import { type Clock, TimeSlicer } from "@hearth/runtime";
import { shareOf } from "@hearth/tenancy";

import type { EncodedLabelSets } from "../../merge/labels/label-sets-answer.ts";
import { LABEL_SECTIONS } from "../../plan/planned-blocks.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import type { Matcher } from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";

export interface LabelScope {
  readonly range: QueryRange;
  readonly matchers: readonly Matcher[];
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
  const tolerance = {
    reads: "totals",
    minutes: labelNames.length > 0,
    hours: true,
    exactShare: 1 / 4,
  } as const;
  const reports = await frontend.executor.run(
    { tenants: call.tenants, ...query, sections: LABEL_SECTIONS, tolerance },
    { case: "series", value: { labelNames: [...labelNames] } },
    call,
  );
  return reports.flatMap(({ report }) => (report.case === "series" ? [report.value] : []));
}

/**
 * Fetches the label sets of the matching datasets, and passes them to `merge`. This normally needs
 * only the metastore, but it falls back to reading the blocks if a deletion affects the datasets.
 */
export async function mergeDatasetLabels<Merged extends object>(
  frontend: QueryFrontend,
  { labelNames, ...query }: LabelScope & { readonly labelNames: readonly string[] },
  call: QueryCall,
  merge: (reports: EncodedLabelSets) => Promise<Merged>,
): Promise<Merged> {
  const { executor, clock } = frontend;
  const fromIndex = async (): Promise<Merged | undefined> => {
    const scope = { tenants: call.tenants, ...query, sections: [] };
    const sets = await executor.datasetLabels(scope, labelNames, call);
    return sets && merge(await encodedInChunks(sets, clock));
  };
  const merged = await executor.indexLists.run(shareOf(call.tenants), fromIndex, call.signal);
  return merged ?? merge(await fetchSeries(frontend, { labelNames, ...query }, call));
}

const SETS_PER_CHUNK = 1000;

/**
 * Encodes label sets in chunks, yielding to the event loop between chunks. There may be thousands
 * of services, each with its own label sets, so encoding them all at once could stall the main
 * thread.
 */
async function encodedInChunks(sets: readonly LabelSet[], clock: Clock): Promise<EncodedLabelSets> {
  const slicer = new TimeSlicer(clock);
  const parts: Uint8Array[] = [];
  for (let at = 0; at < sets.length; at += SETS_PER_CHUNK) {
    const labelSets = sets.slice(at, at + SETS_PER_CHUNK).map(({ labels }) => labels);
    // The metastore has already limited the size of the list.
    parts.push(encodeLabelSets(labelSets, SeriesReportSchema.field.labelSets.number, () => {}));
    await slicer.pass();
  }
  return parts;
}
