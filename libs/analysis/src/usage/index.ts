export {
  addTally,
  emptyTally,
  levelOf,
  measureUsage,
  mergeUsage,
  tallyOf,
  type Coverage,
  type LabeledUsage,
  type LabelTally,
  type SeriesProfiles,
  type Tally,
  type TimeGrid,
  type Usage,
} from "./usage.ts";
export { stepFor } from "./chart-step.ts";
export { isGauge } from "./gauge.ts";
export { isWaiting } from "./waiting.ts";
