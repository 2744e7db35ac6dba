export { acceptRelease, undoAcceptance } from "./acceptances.ts";
export { isAllServices, reportAllServices } from "./all-services.ts";
export { describeArrival, fetchArrivals, reportArrivals } from "./arrivals.ts";
export { explainService, reportChanges } from "./changes.ts";
export { inconclusive, reportGate, TIME_NOISE, type GateReport } from "./gate.ts";
export type { GateSide } from "./runs/workloads.ts";
export { reportComparison, sidesOfVersion } from "./comparison.ts";
export { reportFunction } from "./function-detail.ts";
export { reportLabels } from "./labels.ts";
export { reportPeak } from "./peak.ts";
export { DEFAULT_LENGTH, parseTimeArgument, parsePeriod } from "./period.ts";
export {
  omittedRows,
  paragraph,
  renderText,
  table,
  type Block,
  type Paragraph,
  type Report,
  type Style,
  type Table,
} from "./report.ts";
export { createRule, reportRules } from "./rules.ts";
export { Server, type ApiClient, type UiLocation } from "./server.ts";
export { reportServices } from "./services.ts";
export { coverageProblem, describeCoverage, parseCoverage, type Coverage } from "./sources/coverage.ts";
export { FileSource, totalOf, type LocalFile } from "./sources/file-source.ts";
export { NoDataError, InvalidQueryError, quote } from "./sources/errors.ts";
export {
  nameOf,
  runsOfPprof,
  selectorFor,
  ServerSource,
  withMatchers,
  type Selection,
} from "./sources/server-source.ts";
export type { Sides, Source } from "./sources/source.ts";
export { TYPE_NAMES } from "./sources/type-names.ts";
export { reportStatus } from "./status.ts";
export { reportTop } from "./top.ts";
export { CPU_METRIC, parseBenchmarks, withCpuTime, withoutLogs } from "./runs/go-benchmarks.ts";
