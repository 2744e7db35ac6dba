/* Servers import this small entry point at start-up, and the rest of the library on demand. */
export type { LabelTally } from "./label-totals.ts";
export {
  addTally,
  emptyTally,
  measureUsage,
  mergeUsage,
  tallyOf,
  type LabeledUsage,
  type SeriesProfiles,
  type TimeGrid,
  type Usage,
} from "./usage.ts";
export { VERSION_LABELS } from "./version-labels.ts";
