import type { PartAction, ProfilePart } from "@hearth/formats/otlp";
import { labelValue } from "@hearth/labels";
import { labelsToStore, type MeteringDecision, type SeriesEvaluator } from "../metering/evaluate-series.ts";
import type { Relabel } from "../pprof/prepare-input.ts";
import { keepsSampleType } from "../pprof/sample-types.ts";
import type { ExportTally } from "./export-tally.ts";

/**
 * The decision of quotas and sampling on a profile in an OTLP export: keep it, strip it to its
 * totals, drop it or reject it. A profile that covers several services gets a separate decision for
 * each service.
 */
export interface EvaluatedProfile {
  /** Index of the profile in the export. */
  readonly index: number;
  /** Value of the label `__name__`. */
  readonly profileName: string;
  readonly sampleCount: number;
  readonly decision: MeteringDecision;
}

/** The tenant's rules that look at a whole profile. Each is undefined if the tenant has none. */
export interface ProfileRules {
  readonly metering: SeriesEvaluator | undefined;
  readonly sampleType: Relabel | undefined;
}

/**
 * Applies the quotas and sampling of usage groups (configured sets of series) and the rules for
 * sample types to the profiles in an export. As with pprof, the rules see the labels of the profile
 * as received, and run before its limits are checked.
 */
export class ExportEvaluator {
  readonly evaluated: EvaluatedProfile[] = [];
  readonly #rules: ProfileRules;
  readonly #tally: ExportTally;

  constructor(rules: ProfileRules, tally: ExportTally) {
    this.#rules = rules;
    this.#tally = tally;
  }

  get hasRules(): boolean {
    return this.#rules.metering !== undefined || this.#rules.sampleType !== undefined;
  }

  evaluate({ index, labels, sampleType, sampleCount }: ProfilePart): PartAction {
    const decision = this.#rules.metering?.(labels);
    if (decision)
      this.evaluated.push({ index, profileName: labelValue(labels, "__name__"), sampleCount, decision });
    const stored = labelsToStore(labels, decision);
    if (stored === undefined) {
      if (decision?.action === "reject") this.#tally.addOverQuota(labels);
      else this.#tally.addDropped(index, labels, "dropped_by_sampling_rules");
      return "skip";
    }
    if (decision?.action === "strip") this.#tally.stripped.add(index);
    if (!keepsSampleType(this.#rules.sampleType, stored, sampleType)) {
      this.#tally.addDropped(index, labels, "dropped_by_sample_type_rules");
      return "skip";
    }
    return decision?.action === "strip" ? { totalLabels: stored } : "keep";
  }
}
