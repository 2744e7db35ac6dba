export { compareBytes, sortByBytes } from "./compare-bytes.ts";
export { fingerprint } from "./fingerprint.ts";
export { fitLabels, type FittedLabels } from "./fit-labels.ts";
export { briefQuote, goQuote } from "./go-quote.ts";
export {
  compareLabels,
  formatLabels,
  labelSet,
  labelValue,
  sortLabels,
  storedLabels,
  withLabels,
} from "./label-set.ts";
export type { Label, Labels } from "./label.ts";
export { parseLabelTemplate, type LabelTemplate } from "./label-template.ts";
export {
  createMatcher,
  createMatchers,
  isClassicLabelName,
  withoutDots,
  type Matcher,
  type MatcherCondition,
  type MatchOperator,
} from "./matcher.ts";
export { MatcherBudget, MAX_MATCHING_STEPS } from "./matcher-budget.ts";
export { compilePattern, compileSearch } from "./pattern.ts";
export { formatProfileType, parseProfileType, storedTypeName, type ProfileType } from "./profile-type.ts";
export {
  createRelabeler,
  withDefaultRules,
  type DefaultRulesPosition,
  type Relabeler,
  type RelabelRule,
} from "./relabel.ts";
export { parseSelector } from "./selector.ts";
export { asProfileType, parseUserSelector, profileTypeOrNone } from "./user-selector.ts";
export { reduceSessionId, SESSION_LABEL } from "./session-id.ts";
export { isLabelViolation, sanitizeLabels, validateLabels, type LabelLimits } from "./validate-labels.ts";
export { checkLabelListSize, labelListEntrySize, MAX_LABEL_LIST_SIZE } from "./label-list.ts";
export { limitLabelValues, type LimitedSets } from "./limit-values.ts";
export { LabelSetKeys } from "./label-set-keys.ts";
export {
  selectsFormerName,
  FORMER_CPU_NAME,
  formerValue,
  REPLACED_NAME_LABEL,
  STORED_CPU_NAME,
  type NameMatcher,
} from "./former-name.ts";
export { buildSeriesIndex, type SeriesIndex, type LabelColumn } from "./series-index/series-index.ts";
export {
  labelNames,
  labelValues,
  labelsOf,
  selectSeries,
  type LabelMatcher,
} from "./series-index/select-series.ts";
export { withQueriedProfileNames } from "./series-index/queried-names.ts";
