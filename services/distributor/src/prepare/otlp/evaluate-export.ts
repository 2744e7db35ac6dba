import { rejection } from "@hearth/errors";
import type {
  ConvertedProfile,
  PartAction,
  ServicePart,
  ProfileRejection,
  SkippedProfile,
} from "@hearth/formats/otlp";
import { labelValue, type Labels } from "@hearth/labels";
import { OVERFLOW_VALUE } from "@hearth/labels/identity";
import {
  explainDrop,
  STRIPPED_WARNING,
  type DropReason,
  type ReportedProfile,
} from "../../arrivals/report.ts";
import type { PreparedBatch } from "../batch.ts";
import {
  isStripped,
  labelsToStore,
  type MeteringDecision,
  type SeriesEvaluator,
} from "../metering/usage-groups.ts";
import { groupByService, limitWarnings } from "../pprof/split-samples.ts";
import type { Relabel } from "../pprof/prepare-input.ts";
import { keepsSampleType } from "../pprof/sample-types.ts";

/**
 * The decision of quotas and sampling (keeping only a share of the profiles) for a profile in an
 * OTLP export: keep it, strip it to its totals, drop it or reject it. A profile that covers several
 * services gets a separate decision for each service.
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

  evaluate({ index, labels, sampleType, sampleCount }: ServicePart): PartAction {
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

type Outcome = Pick<ReportedProfile, "explanation" | "warnings">;

/** This text lacks the quota's size and reset time, because only the main thread knows them. */
const OVER_QUOTA = rejection({
  reason: "ingest_limit_reached",
  problem: "the quota of a usage group is used up",
  setting: "ingestion_limit",
});

/** Beyond this many entries, rejected and dropped profiles are no longer counted by service. */
const MAX_ENTRIES = 1000;

/**
 * Counts the profiles in an OTLP export by service and reason, for the list of arrivals, which
 * shows users what became of their profiles. Doing this in the worker spares the main thread from
 * receiving the labels of thousands of profiles.
 */
export class ExportTally {
  readonly #entries = new Map<string, ReportedProfile & { profileCount: number }>();
  /** The indexes of all rejected profiles, including those that the converter does not list. */
  readonly rejected = new Set<number>();
  /** The indexes of the profiles that sampling has reduced to their totals. */
  readonly stripped = new Set<number>();
  /** The number of profiles of which relabeling left nothing. */
  relabelDroppedCount = 0;

  addSkipped({ index, serviceName, why }: SkippedProfile): void {
    const labels = [{ name: "service_name", value: serviceName }];
    if (why === "dropped_by_relabel_rules") this.relabelDroppedCount++;
    if (typeof why === "string") return this.addDropped(index, labels, why);
    this.rejected.add(index);
    this.#add(labels, { explanation: why });
  }

  addDropped(index: number, labels: Labels, reason: DropReason): void {
    const warnings = this.stripped.has(index) ? [STRIPPED_WARNING] : [];
    this.#add(labels, { explanation: explainDrop(reason), warnings });
  }

  addOverQuota(labels: Labels): void {
    this.#add(labels, { explanation: OVER_QUOTA });
  }

  /** Counts each converted profile once for every service that it has. */
  addConverted(profiles: readonly ConvertedProfile[], rejections: readonly ProfileRejection[]): void {
    const rejectionOf = new Map(rejections.map((each) => [each.index, each]));
    for (const { index, groups, limitedLabels } of profiles) {
      const explanation = rejectionOf.get(index);
      if (explanation) this.rejected.add(index);
      for (const own of groupByService(groups).values()) {
        const { labels } = own[0]!;
        // `limitedLabels` had too many values somewhere in the profile, maybe in another service.
        const limited = limitedLabels.length > 0 && own.some(hasOverflow) ? limitedLabels : [];
        this.#add(labels, {
          explanation,
          warnings: isStripped(labels) ? [STRIPPED_WARNING] : limitWarnings(limited),
        });
      }
    }
  }

  finish(batches: readonly PreparedBatch[]): ReportedProfile[] {
    const batchOf = new Map(
      batches.map(({ serviceName, profileTypes, labelNames, minTimeMs, maxTimeMs }) => [
        serviceName,
        { serviceName, profileTypes, labelNames, minTimeMs, maxTimeMs },
      ]),
    );
    return Array.from(this.#entries.values(), (entry) => {
      const batch = entry.explanation === undefined && batchOf.get(labelValue(entry.labels, "service_name"));
      return batch ? { ...entry, batches: [batch] } : entry;
    });
  }

  #add(ownLabels: Labels, action: Outcome): void {
    const labels = action.explanation !== undefined && this.#entries.size >= MAX_ENTRIES ? [] : ownLabels;
    const key = `${action.explanation?.reason ?? ""} ${labelValue(labels, "service_name")}`;
    const entry = this.#entries.get(key);
    if (entry === undefined) return void this.#entries.set(key, { ...action, labels, profileCount: 1 });
    entry.profileCount++;
    if (action.warnings?.length && !entry.warnings?.length) this.#entries.set(key, { ...entry, ...action });
  }
}

function hasOverflow({ labels }: { readonly labels: Labels }): boolean {
  return labels.some(({ value }) => value === OVERFLOW_VALUE);
}
