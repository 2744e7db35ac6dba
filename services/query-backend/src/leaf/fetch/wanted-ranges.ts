import {
  type BlockMeta,
  type DatasetMeta,
  hasSection,
  INDEXED_LABELS,
  isUnmerged,
  type Section,
  type SectionKind,
} from "@hearth/block";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import type { LeafRequest } from "../leaf-request.ts";
import { type Needs, readsSamples } from "../selection.ts";
import { type Extent, coalesce } from "./coalescing-reader.ts";
import { hasFewPages } from "./sample-pages.ts";

export interface RangeRequest extends Pick<LeafRequest, "matchers" | "downsampling" | "proration"> {
  readonly needs: Needs;
}

/**
 * Predicts which byte ranges of a block the query will read. Unless every dataset is likely to have
 * a matching series, the series sections are fetched separately. That way, we can skip the other
 * sections when no series matches.
 *
 * @param isKnown - returns whether a section is already cached.
 */
export function wantedRanges(
  { datasets }: Pick<BlockMeta, "datasets">,
  request: RangeRequest,
  isKnown: (dataset: DatasetMeta, section: Section) => boolean,
): Extent[] {
  const wanted = datasets.flatMap((dataset) => {
    const kinds = wantedKinds(dataset, request);
    return dataset.sections.filter((section) => kinds.has(section.kind) && !isKnown(dataset, section));
  });
  // A matcher that accepts a missing label only excludes some values, so it rarely excludes all.
  const selecting = request.matchers.filter((matcher) => !matcher.matches(""));
  if (mustMatch({ ...request, matchers: selecting })) return coalesce(wanted);
  const isSeries = ({ kind }: Section): boolean => kind === "series";
  return [...coalesce(wanted.filter(isSeries)), ...coalesce(wanted.filter((section) => !isSeries(section)))];
}

/**
 * Returns whether every dataset is guaranteed to have a matching series. This is the case when the
 * matchers only use indexed labels, because the metastore has already filtered the datasets by
 * those labels.
 */
function mustMatch({ matchers }: RangeRequest): boolean {
  return matchers.every(({ name }) => INDEXED_LABELS.includes(name));
}

function wantedKinds(
  dataset: DatasetMeta,
  { needs, downsampling, proration }: RangeRequest,
): ReadonlySet<SectionKind> {
  // A dataset outside the range is read in case a profile lasts into the range. Its rows usually
  // show that none does, and then no samples are needed.
  const isOutside =
    proration && (dataset.maxTimeMs < proration.startMs - MINUTE_MS || dataset.minTimeMs > proration.endMs);
  const readsStacks = readsSamples(needs) && !isOutside;
  // An unmerged dataset is small, so we fetch it at once instead of its series first.
  if (isUnmerged(dataset)) return new Set(readsStacks ? ["rows", "batches"] : ["rows"]);
  const kinds = new Set<SectionKind>(["series"]);
  if (downsampling?.minutes && hasSection(dataset, "minutes")) return new Set(["minutes"]);
  if (!needs.rows) return kinds;
  kinds.add("profiles").add("hours");
  if (isOutside) return kinds;
  if (downsampling?.maxSamplingInterval && hasSection(dataset, "subsamples")) return kinds.add("subsamples");
  if (needs.ids && hasSection(dataset, "ids")) return kinds;
  if (readsStacks && hasFewPages(dataset)) kinds.add("samples");
  if (needs.calls || needs.symbols) kinds.add("names").add("symbols");
  return kinds;
}
