import {
  createRelabeler,
  withDefaultRules,
  type DefaultRulesPosition,
  type RelabelRule,
} from "@hearth/labels";
import type { Relabeling } from "./pprof/prepare-input.ts";

/** A tenant's relabeling rules, as plain data that can be sent to a worker thread. */
export interface RelabelConfig {
  readonly series: readonly RelabelRule[];
  readonly defaultRules: DefaultRulesPosition;
  readonly sampleTypes: readonly RelabelRule[];
}

/**
 * A cache of compiled relabeling rules, keyed by the JSON of their configuration. Caching pays off
 * because most tenants use the same rules, and compiling a regular expression takes longer than
 * preparing a profile.
 */
const compiled = new Map<string, Relabeling>();
const MAX_COMPILED = 1000;

/** Compiles the relabeling rules in `config`. The result is cached. */
export function relabelingOf(config: RelabelConfig): Relabeling {
  const key = JSON.stringify(config);
  let relabeling = compiled.get(key);
  if (!relabeling) {
    if (compiled.size >= MAX_COMPILED) compiled.clear();
    compiled.set(key, (relabeling = compile(config)));
  }
  return relabeling;
}

function compile({ series, defaultRules, sampleTypes }: RelabelConfig): Relabeling {
  const rules = withDefaultRules(series, defaultRules);
  const ofSeries = rules.length > 0 ? createRelabeler(rules) : undefined;
  const ofSampleTypes = sampleTypes.length > 0 ? createRelabeler(sampleTypes) : undefined;
  return {
    series: ofSeries && ((labels) => ofSeries.relabel(labels)),
    isBuiltIn: series.length === 0,
    sampleType: ofSampleTypes && ((labels) => ofSampleTypes.relabel(labels)),
  };
}
