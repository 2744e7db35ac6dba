export {
  oldestAndNewest,
  sumAggregates,
  type Aggregate,
  type AggregatedProfile,
  type LineTree,
} from "./aggregates/aggregated-profile.ts";
export { joinRuns, withPathsOf, type Run } from "./aggregates/join-runs.ts";
export { LineTreeBuilder } from "./aggregates/line-tree-builder.ts";
export { isInSubset, planSubset, type ProfileSubset } from "./aggregates/profile-subset.ts";
export { compareText } from "./compare-text.ts";
export {
  analyzeProfile,
  analyzeTotals,
  byCallPair,
  byName,
  type ProfileAnalysis,
  topRows,
} from "./functions/analyze-profile.ts";
export {
  buildGraphs,
  FOLDED_NAME,
  type Graph,
  graphOfTop,
  type Graphs,
  OTHER_NAME,
} from "./functions/build-graphs.ts";
export {
  reportHistory,
  type HistoryReport,
  type EstimatedTime,
  type HistoryTimes,
  type StepSums,
} from "./functions/function-history.ts";
export {
  type AnalysisOptions,
  type CallPair,
  type FunctionIndex,
  type FunctionSums,
  indexFunctions,
  searchIn,
  sumFunctions,
} from "./functions/function-index.ts";
export {
  type CallPairTotal,
  type FunctionTotal,
  type FunctionTotals,
  libraryOf,
  type LibraryTotal,
  ownValues,
  type PairRules,
  selfByOrigin,
  totalsOf,
  TotalsSum,
  withPart,
} from "./functions/function-totals.ts";
export {
  addLineSums,
  type LineCost,
  type LineCosts,
  type LineSums,
  reportLineCosts,
  versionLabelOf,
  sumLines,
  type VersionLines,
} from "./functions/line-costs.ts";
export { OwnFunctionMatcher } from "./functions/own-function-matcher.ts";
export { decodeTotals, encodeTotals, ServiceSums, type ServiceTotals } from "./functions/service-sums.ts";
export { indexServices } from "./functions/split-tree.ts";
export {
  reportTopFunctions,
  type TopFunctions,
  type TopFunctionsOptions,
} from "./functions/top-functions.ts";
export type { Application, Applications } from "./names/application.ts";
export { codePrefixesOf } from "./names/code-prefixes.ts";
export { functionIdentity, isUnnamed, sourceFileOf } from "./names/function-identity.ts";
export { parseFunctionName, type FunctionName } from "./names/function-name.ts";
export { upgradedGoNames } from "./names/go-modules.ts";
export {
  type IdentifiedFrame,
  identifyFrame,
  identifyFunctions,
  identifyNodes,
  identifyWeightedTree,
  selfByFunctionNode,
  type FunctionTree,
} from "./names/identify-functions.ts";
export { idleFrames, isIdleFrame } from "./names/idle-frames.ts";
export { frameRoleOf, isIdleState, stateAfter } from "./names/idle-threads.ts";
export type { Origin } from "./names/known-code.ts";
export { applicationOf, type OwnCode, type OwnCodeHints } from "./names/own-code.ts";
export { stepFor } from "./usage/range-level.ts";
export { coverageOf, levelsOf, NO_PROFILES } from "./usage/coverage.ts";
export { isGauge } from "@hearth/labels/known-types";
export { isWaiting } from "./usage/waiting.ts";
export {
  reportLabelTotals,
  type LabelTotals,
  type LabelTotalsReport,
  type LabelValueTotal,
  type ProfileTypeUsage,
} from "./usage/label-totals.ts";
export {
  type TimeGrid,
  type LabeledUsage,
  mergeUsage,
  type Usage,
  type Coverage,
  levelOf,
  measureUsage,
} from "./usage/usage.ts";
export { nodeTotals, type WeightedCallTree } from "./weighted-call-tree.ts";
