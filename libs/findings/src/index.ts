export {
  type ChangeEvent,
  type ChangeReport,
  type ComparedSelection,
  type Place,
  type RecentRelease,
  type Release,
  type ServiceChanges,
  type ServiceFinding,
} from "./changes/change-report.ts";
export { reportChanges, type ChangeOptions, type DetectedChanges } from "./report-changes.ts";
export type {
  AnomalyCheck,
  AnomalyCode,
  CheckRecord,
  Comparison as PlannedComparison,
  DueCheck,
  FinishedAnomalyCheck,
  FinishedComparison,
  Regression,
  Scan,
  ServiceAndType,
} from "./checks/check.ts";
export type { PlaceUsages } from "./anomalies/service-anomalies.ts";
export { markAccepted } from "./acceptances.ts";
export { recentReleases } from "./recent-releases.ts";
export { listFindings } from "./checks/list-findings.ts";
export { finishScan, type ScanIntervals } from "./checks/scans.ts";
export {
  compareAmounts,
  compareProfiles,
  compareStatistics,
  type ComparedProfiles,
  type Comparison,
  type Normalization,
} from "./difference/compare-profiles.ts";
export { buildOf, newVersionOf } from "./regressions/builds.ts";
export { type Acceptance, type Finding, type FindingCause, withPlace } from "./regressions/finding.ts";
export {
  compareAggregates,
  NO_SAMPLES,
  tooEarly,
  type FindingOptions,
} from "./regressions/compare-aggregates.ts";
export { findLastingChange } from "./regressions/lasting-change.ts";
export { evaluateFixedWork, type FixedWorkVerdict } from "./regressions/fixed-work.ts";
export { chooseSides, type ChosenSides, type SidesRequest } from "./sides/choose-sides.ts";
export { type Difference, explainDifference } from "./difference/difference.ts";
export {
  explainPeak,
  type LocatedPeak,
  locatePeak,
  type PeakExplanation,
} from "./difference/explain-peak.ts";
export type { ChangeExplanation, LabelChange } from "./explanation.ts";
export { isSideBySide } from "./regressions/measure.ts";
