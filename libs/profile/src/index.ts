export {
  decodeProfileColumns,
  decodeProfileRows,
  encodeProfileColumns,
  encodeProfileRows,
} from "./encode-profile-columns.ts";
export { profileIdsIn, readColumnsHeader } from "./columns-header.ts";
export { maxFrameCount, tooManyFrames } from "./frame-limit.ts";
export { joinRows, joinSamples } from "./join-batches.ts";
export {
  areIdsEqual,
  selectIds,
  type ProfileColumns,
  type ProfileRows,
  type RowColumns,
  type SampleColumns,
  type Series,
} from "./profile-columns.ts";
export { ProfileCounter, profilesInRow, SharedProfiles } from "./profile-counter.ts";
export { copyOfRows, ProfileMerger, type ExcludedRows } from "./profile-merger.ts";
export type { RowOrder } from "./copy-rows.ts";
export { RowMerger } from "./row-merger.ts";
export { SampleOrder } from "./sample-order.ts";
export { compareProfiles, type SamplePage } from "./sample-page.ts";
export { seriesKey } from "./series-key.ts";
export { isPreciseTime, saltProfileIds, profileIdOf, SCRAPE_ID_PREFIX } from "./profile-id.ts";
export { validateProfileTotal } from "./profile-total.ts";
export { RowBuilder, type ProfileHeader, type SampleGroup } from "./row-builder.ts";
export { seriesOf, withoutReplacedLabels, type SeriesLabelRules, type TypeAndUnit } from "./series-labels.ts";
export { TimeSums } from "./sum-by-time.ts";
export { sumRows } from "./sum-rows.ts";
export { validateTypeLength, MAX_PROFILE_TYPES_BYTES } from "./type-text.ts";
export { xxHash64 } from "./xx-hash.ts";
export { plainBuildId, withSourceVersion } from "./source-version.ts";
export { DurationInferrer } from "./duration-inferrer.ts";
export { Intervals, meanDurationMs, type TypedRows, withFirstTimes } from "./intervals.ts";
