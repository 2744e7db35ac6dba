export { joinRuns, limitGaps, PAUSE_MS, recordedMs, type Recording, type Run } from "./runs.ts";
export {
  addTally,
  emptyTally,
  levelOf,
  measureUsage,
  mergeUsage,
  spreadOverSteps,
  type SumExtent,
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
export { isGauge, isRate } from "@hearth/labels/known-types";
export { isWaiting } from "./waiting.ts";
export { instanceKey, joinInstances, sampleInstances } from "./instances.ts";
