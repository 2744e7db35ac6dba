/*
 * A dataset is read in steps: its series, then its rows, and then the samples and symbols that the
 * selected rows need. Each step could cost a round trip, so we predict the later ones from the
 * metadata and request their sections with the first. A wrong prediction only costs bytes or time.
 */
import {
  type DatasetMeta,
  hasSection,
  INDEXED_LABELS,
  isUnmerged,
  PLACE_LABELS,
  type PlaceKind,
  type SectionKind,
  type SummedKind,
} from "@hearth/block";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { LeafRequest } from "../leaf-request.ts";
import { type Needs, readsSamples } from "../selection.ts";
import type { DatasetSource } from "./dataset-source.ts";
import { hasFewPages } from "./sample-pages.ts";

interface Reading {
  readonly request: LeafRequest;
  readonly needs: Needs;
}

const PLACE_OF_LABEL = new Map(
  Object.entries(PLACE_LABELS).flatMap(([kind, names]) => names.map((name) => [name, kind as PlaceKind])),
);

/** Rough memory sizes: of a dataset's pending reads, a decoded row, and a byte of other sections. */
const BYTES_PER = { dataset: 8192, row: 80, rawByte: 4 };
/** Larger samples are requested page by page, so that they need not be in memory together. */
const MAX_WHOLE_SAMPLES_BYTES = 4 << 20;

/** Predicts the memory of the decoded series and rows that a query selects from. */
export function selectionBytes(source: DatasetSource, reading: Reading): number {
  const { meta } = source;
  const kinds = firstKinds(source, reading);
  const rawBytes = meta.sections
    .filter(({ kind }) => kinds.includes(kind) && kind !== "profiles")
    .reduce((sum, { rawSizeBytes }) => sum + rawSizeBytes, 0);
  const rowCount = reading.needs.rows && kinds.includes("series") ? meta.rowCount : 0;
  return BYTES_PER.dataset + BYTES_PER.row * rowCount + BYTES_PER.rawByte * rawBytes;
}

/** Requests the sections that a query begins with. */
export function requestFirst(source: DatasetSource, reading: Reading): void {
  // The table of IDs rules out most datasets, so nothing else is worth fetching before it.
  if (reading.needs.ids?.otherwise === "nothing" && hasSection(source.meta, "ids")) return;
  const kinds = firstKinds(source, reading);
  if (!source.isRollup && !kinds.includes("minutes"))
    return requestRows(source, reading, { hasMatch: false });
  source.request(kinds.filter((kind) => kind !== "profiles" || !hasRows(source, reading)));
}

/**
 * Requests all that a query is likely to read of a dataset whose single rows it selects from.
 *
 * @param hasMatch - whether a series is known to match. Until then, a selective query fetches only
 *   the series.
 */
export function requestRows(
  source: DatasetSource,
  reading: Reading,
  { hasMatch }: { hasMatch: boolean },
): void {
  const { meta } = source;
  const { request, needs } = reading;
  // An unmerged dataset (pushes that have not been compacted) is small, so we fetch it at once.
  if (!isUnmerged(meta) && (!needs.rows || !(hasMatch || mustMatch(request))))
    return source.request(["series"]);
  if (source.lacksIds && needs.ids?.otherwise === "series") return source.request(["series"]);
  const kinds: SectionKind[] = request.downsampling?.maxSamplingInterval
    ? ["series", "subsamples"]
    : ["series"];
  // With cached rows, we learn without a round trip which samples are needed, and if any are.
  source.request(
    hasRows(source, reading) ? kinds : [...kinds, "profiles", "rows", ...stackKinds(meta, reading)],
  );
}

/** Requests the sections that have the times of a dataset's uploads. */
export function requestTimes(source: DatasetSource, reading: Reading): void {
  source.request(hasRows(source, reading) ? ["series"] : ["series", "profiles", "rows"]);
}

/** Tells whether a query can do without the columns that say where the samples of a row are. */
export function needsOnlyTotals({ meta }: DatasetSource, { request, needs }: Reading): boolean {
  // Sums and subsamples need only the totals of rows.
  const hasSubstitute = request.downsampling?.maxSamplingInterval
    ? hasSection(meta, "subsamples")
    : !readsSamples(needs);
  return Boolean(needs.onlyTotals || (request.downsampling && hasSubstitute));
}

function hasRows(source: DatasetSource, reading: Reading): boolean {
  if (isUnmerged(source.meta)) return source.has("rows");
  return source.has("profiles") || (needsOnlyTotals(source, reading) && source.has("totals"));
}

/** Returns the sections from which a query selects series, and rows or their sums. */
function firstKinds({ meta, isRollup }: DatasetSource, { request, needs }: Reading): SectionKind[] {
  const { downsampling } = request;
  const kind = firstSumsOf({ meta, isRollup }, request);
  if (isRollup) return downsampling?.maxSamplingInterval && kind === "hours" ? [kind, "subsamples"] : [kind];
  if (!downsampling?.minutes || !hasSection(meta, kind)) return ["series", "profiles", "rows"];
  // Only `minutes` has the hashes that rule out duplicates.
  const sums: SectionKind[] = [kind, "minutes"];
  return needs.rows && cutsMinutes(meta, request) ? [...sums, "series", "profiles"] : sums;
}

/** Returns the sums that are the most likely to have the labels that a query needs. */
export function firstSumsOf(
  { meta, isRollup }: Pick<DatasetSource, "meta" | "isRollup">,
  { queries, downsampling }: LeafRequest,
): SummedKind {
  if (isRollup && !(downsampling?.minutes && hasSection(meta, "minutes"))) return "hours";
  const groupBy = queries[0]?.case === "usage" ? queries[0].value.groupBy : [];
  const place = PLACE_OF_LABEL.get(groupBy.find((name) => PLACE_OF_LABEL.has(name)) ?? "");
  if (place && isRollup && downsampling?.hours) return "hours";
  return place && hasSection(meta, place) ? place : "minutes";
}

/** Tells whether the range is likely to cut one of a dataset's minutes, whose rows are then read. */
function cutsMinutes(
  { minTimeMs, maxTimeMs }: DatasetMeta,
  { startMs, endMs, proration }: LeafRequest,
): boolean {
  // Profiles usually cover less than a minute after their timestamps.
  const isWithin = (ms: number): boolean => minTimeMs <= ms && ms <= maxTimeMs + (proration ? MINUTE_MS : 0);
  if (proration) return isWithin(proration.startMs) || isWithin(proration.endMs);
  return [startMs, Math.floor(endMs) + 1].some((ms) => ms % MINUTE_MS !== 0 && isWithin(ms));
}

/** Returns the sections with samples and symbols that a query is likely to read in full. */
function stackKinds(meta: DatasetMeta, { request, needs }: Reading): SectionKind[] {
  const { downsampling, proration } = request;
  // A dataset well before the range is read in case a profile lasts into it. Its rows usually show
  // that none does, and then no samples are needed.
  if (!readsSamples(needs) || (proration && meta.maxTimeMs < proration.startMs - MINUTE_MS)) return [];
  if (isUnmerged(meta)) return ["batches"];
  if (downsampling?.maxSamplingInterval && hasSection(meta, "subsamples")) return [];
  if (needs.ids && hasSection(meta, "ids")) return [];
  const symbols: SectionKind[] = needs.calls || needs.symbols ? ["names", "symbols"] : [];
  return hasFewPages(meta) || readsAllPages(meta, { request, needs }) ? ["samples", ...symbols] : symbols;
}

function readsAllPages(meta: DatasetMeta, { request, needs }: Reading): boolean {
  const isSmall = meta.sections.some(
    ({ kind, sizeBytes }) => kind === "samples" && sizeBytes <= MAX_WHOLE_SAMPLES_BYTES,
  );
  const { startMs, endMs } = request.proration ?? request;
  return (
    isSmall && !needs.chooseRows && mustMatch(request) && meta.minTimeMs >= startMs && meta.maxTimeMs <= endMs
  );
}

/**
 * Tells whether every dataset is likely to have a matching series. The metastore has already
 * filtered the datasets by the indexed labels. A matcher that accepts a missing label only excludes
 * some values, so it rarely excludes all.
 */
function mustMatch({ matchers }: LeafRequest): boolean {
  return matchers.every((matcher) => INDEXED_LABELS.includes(matcher.name) || matcher.matches(""));
}
