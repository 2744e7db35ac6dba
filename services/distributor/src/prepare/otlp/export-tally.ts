import { rejection } from "@hearth/errors";
import { labelValue, type Labels } from "@hearth/labels";
import type { ConvertedProfile, ProfileRejection, SkippedProfile } from "@hearth/otlp";
import { explainDrop } from "../../arrivals/explanations.ts";
import { STRIPPED_WARNING, type ReportedProfile } from "../../arrivals/report.ts";
import { groupByService } from "../pprof/split-samples.ts";
import type { PreparedBatch } from "../prepared-batch.ts";
import type { JudgedProfile } from "./judge-export.ts";

type Fate = Pick<ReportedProfile, "explanation" | "warnings">;

const METERING_FATES: Readonly<Record<JudgedProfile["verdict"]["fate"], Fate>> = {
  keep: {},
  strip: { warnings: [STRIPPED_WARNING] },
  drop: { explanation: explainDrop("dropped_by_sampling_rules") },
  refuse: {
    explanation: rejection({
      reason: "ingest_limit_reached",
      problem: "the quota of a usage group is used up",
      setting: "ingestion_limit",
    }),
  },
};

/**
 * Once the tally has this many entries, rejected and dropped profiles are counted only by reason,
 * and no longer by service.
 */
const MAX_ENTRIES = 1000;

/**
 * Counts the profiles in an export by service and reason, for the list of arrivals. Doing this in
 * the worker spares the main thread from receiving the labels of thousands of profiles.
 */
export class ExportTally {
  readonly #entries = new Map<string, ReportedProfile & { profileCount: number }>();

  addSkipped({ serviceName, why }: SkippedProfile): void {
    this.#add([{ name: "service_name", value: serviceName }], {
      explanation: typeof why === "string" ? explainDrop(why) : why,
    });
  }

  addConverted(
    profiles: readonly ConvertedProfile[],
    rejections: readonly ProfileRejection[],
    judged: readonly JudgedProfile[],
  ): void {
    const rejectionOf = new Map(rejections.map((explanation) => [explanation.index, { explanation }]));
    const verdictsOf = Map.groupBy(judged, ({ index }) => index);
    for (const { index, groups } of profiles) {
      // A profile has one verdict per service, in the same order.
      for (const [position, [first]] of [...groupByService(groups).values()].entries()) {
        const fate = verdictsOf.get(index)?.[position]?.verdict.fate ?? "keep";
        if (first) this.#add(first.labels, rejectionOf.get(index) ?? METERING_FATES[fate]);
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

  #add(ownLabels: Labels, fate: Fate): void {
    const labels = fate.explanation !== undefined && this.#entries.size >= MAX_ENTRIES ? [] : ownLabels;
    const key = `${fate.explanation?.reason ?? ""} ${labelValue(labels, "service_name")}`;
    const entry = this.#entries.get(key);
    if (entry) entry.profileCount++;
    else this.#entries.set(key, { ...fate, labels, profileCount: 1 });
  }
}
