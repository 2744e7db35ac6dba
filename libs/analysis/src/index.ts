export { CallTreeBuilder, nodeTotals, type WeightedCallTree } from "./weighted-call-tree.ts";
export {
  type ChangeEvent,
  type ChangeReport,
  type CheckedFinding,
  type ComparedSelection,
  type MeasuredPeriod,
  type Release,
  type ServiceChanges,
  type ServiceFinding,
} from "./changes/change-report.ts";
export { reportChanges, type ChangeOptions, type ChangeReview } from "./report-changes.ts";
export type {
  Check,
  CheckRecord,
  Comparison as PlannedComparison,
  DueCheck,
  Regression,
  Scan,
  Side,
  Subject,
} from "./checks/check.ts";
export { listFindings } from "./checks/list-findings.ts";
export { finishScan, type ScanIntervals } from "./checks/scans.ts";
export {
  analyzeProfile,
  type CallPairTotal,
  type FunctionTotal,
  type ProfileAnalysis,
} from "./functions/analyze-profile.ts";
export {
  compareProfiles,
  type ComparedCallPair,
  type ComparedFunction,
  type ComparedSide,
  type ComparedProfiles,
  type Comparison,
  type Normalization,
} from "./regressions/compare-profiles.ts";
export type { CallPair } from "./functions/function-index.ts";
export { OTHER_NAME, ROOT_NAME, type Graph } from "./functions/graph.ts";
export { reportLineCosts, type LineCost, type LineCosts, type VersionLines } from "./functions/line-costs.ts";
export {
  reportTopFunctions,
  type TopFunction,
  type TopFunctions,
  type TopFunctionsOptions,
} from "./functions/top-functions.ts";
export type { AnalysisOptions } from "./functions/options.ts";
export { parseFunctionName, type FunctionName } from "./names/function-name.ts";
export type { Owner } from "./names/known-code.ts";
export type { OwnCode } from "./names/own-code.ts";
export { coverageOf } from "./usage/coverage.ts";
export { NO_PROFILES } from "./usage/no-profiles.ts";
export { isGauge } from "./usage/gauge.ts";
export {
  reportLabelTotals,
  type LabelTotals,
  type LabelTotalsReport,
  type LabelValueTotal,
  type ProfileTypeUsage,
} from "./usage/label-totals.ts";
export { VERSION_LABELS } from "./usage/version-labels.ts";
export type { TimeGrid } from "./usage/usage.ts";
export { sumCells, type Cell, type CellProfile, type LineTree } from "./cells/cell-profile.ts";
export { codePrefixesOf } from "./names/code-prefixes.ts";
export { functionIdentity, sourceFileOf } from "./names/function-identity.ts";
export {
  identifyFunctions,
  identifyWeightedTree,
  selfByFunctionNode,
  type FunctionTree,
} from "./names/identify-functions.ts";
export type { Estimate, Finding, FindingCause, Verdict } from "./regressions/finding.ts";
export {
  compareCells,
  MIN_SIDE_MS,
  NO_SAMPLES,
  tooEarly,
  type ComparedCells,
  type FindingOptions,
} from "./regressions/compare-cells.ts";
export {
  findLastingChange,
  type LastingChange,
  type LastingChangeOptions,
} from "./regressions/lasting-change.ts";
export {
  reportHistory,
  topFunctionSums,
  type FunctionHistory,
  type HistoryReport,
  type HistoryTimes,
  type StepSums,
} from "./functions/function-history.ts";
export { stepFor } from "./usage/chart-step.ts";
export { joinRuns, withPathsOf, type Run } from "./cells/join-runs.ts";
export { judgeFixedWork, type FixedWorkVerdict } from "./regressions/fixed-work.ts";
