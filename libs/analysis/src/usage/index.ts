export { joinRuns, limitGaps, PAUSE_MS, recordedMs, type Recording, type Run } from "./runs.ts";
export {
  addTally,
  emptyTally,
  levelOf,
  measureUsage,
  mergeUsage,
  spreadOverSteps,
  tallyOf,
  type Coverage,
  type LabeledUsage,
  type LabelTally,
  type SeriesProfiles,
  type Tally,
  type TimeGrid,
  type Usage,
} from "./usage.ts";
export { GAUGE_UNIT_MS, gaugeUnitOf, rangeLevelOf } from "./range-level.ts";
export { MAX_CHART_STEPS, stepFor } from "./chart-step.ts";
export { isGauge } from "@hearth/labels/known-types";
export { isWaiting } from "./waiting.ts";
export { instanceKey, joinInstances, sampleInstances } from "./instances.ts";
export { levelsOf } from "./coverage.ts";
