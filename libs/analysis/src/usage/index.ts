export {
  joinPeriods,
  limitGaps,
  PAUSE_MS,
  recordedMs,
  type Recording,
  type RecordedPeriod,
} from "./recorded-periods.ts";
export {
  addTally,
  emptyTally,
  instanceKey,
  joinInstances,
  type LabeledUsage,
  type LabelTally,
  measureUsage,
  mergeUsage,
  sampleInstances,
  type SeriesProfiles,
  spreadOverSteps,
  type Tally,
  tallyOf,
  type TimeGrid,
  type Usage,
} from "./usage.ts";
export { GAUGE_UNIT_MS, gaugeUnitOf, MAX_CHART_STEPS, rangeLevelOf, stepFor } from "./range-level.ts";
export { isGauge } from "@hearth/labels/known-types";
export { isWaiting } from "./waiting.ts";
export { levelsOf } from "./coverage.ts";
