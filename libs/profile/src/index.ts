export {
  decodeProfileColumns,
  decodeProfileRows,
  encodeProfileColumns,
  rowsOfBatch,
} from "./encode-profile-columns.ts";
export { profileIdsIn, readColumnsHeader } from "./columns-header.ts";
export {
  MAX_PROFILE_TYPES_BYTES,
  maxFrameCount,
  tooManyFrames,
  validateProfileTotal,
  validateTypeLength,
} from "./limits.ts";
export { joinRows, joinSamples, RowMerger } from "./row-merger.ts";
export {
  areIdsEqual,
  compareProfiles,
  selectIds,
  type ProfileColumns,
  type ProfileRows,
  type RowColumns,
  type SampleColumns,
  type SamplePage,
  type Series,
} from "./profile-columns.ts";
export { ProfileCounter, profilesInRow, SharedProfiles } from "./profile-counter.ts";
export { copyOfRows, ProfileMerger, type ExcludedRows } from "./profile-merger.ts";
export type { RowOrder } from "./copy-rows.ts";
export { SampleOrder } from "./sample-order.ts";
export {
  seriesKey,
  seriesOf,
  withoutReplacedLabels,
  type SeriesLabelRules,
  type TypeAndUnit,
} from "./series-labels.ts";
export { isPreciseTime, profileIdOf, saltProfileIds, SCRAPE_ID_PREFIX, xxHash64 } from "./profile-id.ts";
export { RowBuilder, type ProfileHeader, type SampleGroup } from "./row-builder.ts";
export { TimeSums } from "./sum-by-time.ts";
export { sumRows } from "./sum-rows.ts";
export { plainBuildId, withSourceVersion } from "./source-version.ts";
export { DurationInferrer, type SentRows } from "./duration-inferrer.ts";
export { Intervals, meanDurationMs, type TypedRows } from "./intervals.ts";
export { senderOf, senderOfHash, STAMPS_END, stampsEnd } from "./sender.ts";
export { PAUSE_LABELS, pausingSeries, RECORDING_PAUSE_MS } from "./recording-pause.ts";
export { markAsPart, wholeProfileIds } from "./snapshot-parts.ts";
export type { Uploads } from "./uploads.ts";
