import { toRelabelRule, type TenantLimits } from "@hearth/limits";
import type { PrepareLimits } from "./pprof/prepare-input.ts";
import type { RelabelConfig } from "./relabeling.ts";

/** Extracts the limits that worker threads need. */
export function prepareLimitsOf(limits: TenantLimits): PrepareLimits {
  return {
    labels: {
      maxLabelNamesPerSeries: limits.maxLabelNamesPerSeries,
      maxLabelNameLengthBytes: limits.maxLabelNameLengthBytes,
      maxLabelValueLengthBytes: limits.maxLabelValueLengthBytes,
    },
    disableLabelSanitization: limits.disableLabelSanitization,
    maxSessionsPerSeries: limits.maxSessionsPerSeries,
    sumsSessions: isAggregated(limits),
    maxProfileSizeBytes: limits.maxProfileSizeBytes,
    maxProfileStacktraceSamples: limits.maxProfileStacktraceSamples,
    maxProfileStacktraceSampleLabels: limits.maxProfileStacktraceSampleLabels,
    maxSampleLabelValues: limits.maxSampleLabelValues,
    maxProfileStacktraceDepth: limits.maxProfileStacktraceDepth,
    maxProfileSymbolValueLengthBytes: limits.maxProfileSymbolValueLengthBytes,
    rejectOlderThanMs: limits.rejectOlderThanMs,
    rejectNewerThanMs: limits.rejectNewerThanMs,
    keepsStatedTimes: limits.seriesAsPyroscope,
    jfrLabels: limits.jfrLabels,
    renameWallCpu: limits.relabelDefaultRulesPosition !== "disabled",
  };
}

/** Returns the tenant's relabeling rules as plain data, for the worker threads to compile. */
export function relabelConfigOf(limits: TenantLimits): RelabelConfig {
  return {
    series: limits.relabelRules.map(toRelabelRule),
    defaultRules: limits.relabelDefaultRulesPosition,
    sampleTypes: limits.sampleTypeRelabelRules.map(toRelabelRule),
  };
}

/**
 * Returns whether aggregation is enabled for the tenant. This requires both the aggregation window
 * and the aggregation period to be set.
 */
export function isAggregated({ aggregationWindowMs, aggregationPeriodMs }: TenantLimits): boolean {
  return aggregationWindowMs > 0 && aggregationPeriodMs > 0;
}
