import { Code, DomainError, rejectionOf } from "@hearth/errors";
import type { Label } from "@hearth/labels";
import { ArrivalOutcome } from "@hearth/proto/hearth/v1";
import type { RequestFailure } from "@hearth/server";
import {
  explainDrop,
  NO_PROBLEM,
  outcomeOf,
  type ArrivalReport,
  type Explanation,
  type ReportedProfile,
} from "./report.ts";

/** The profiles in a request that share a service, and a reason if they were not stored. */
export interface ProfileGroup extends Explanation {
  readonly serviceName: string;
  readonly labels: readonly Label[];
  readonly profileTypes: Set<string>;
  readonly warnings: Set<string>;
  /** The label names of the first profile as it is stored, after relabeling and splitting. */
  readonly labelNames: readonly string[];
  /** The times of the profiles. If they are unknown, `minTimeMs` exceeds `maxTimeMs`. */
  minTimeMs: number;
  maxTimeMs: number;
  profileCount: number;
}

/**
 * Groups a request's profiles by service and reason, based on the handler's report and on the error
 * that the client was sent, if any. A profile that covers several services counts once for each
 * service.
 */
export function groupProfiles(report: ArrivalReport, failure: RequestFailure | undefined): ProfileGroup[] {
  const groups = new Map<string, ProfileGroup>();
  const profiles: readonly ReportedProfile[] = report.profiles?.length ? report.profiles : [{ labels: [] }];
  for (const [index, profile] of profiles.entries()) {
    const { labels, profileCount = 1, warnings = [] } = profile;
    const { reason, message, setting, remedy } = explain(
      profile,
      report.outcomes ? failureOf(report.outcomes[index]) : failure,
    );
    for (const batch of servicesOf(profile)) {
      const {
        serviceName,
        profileTypes,
        labelNames = [],
        minTimeMs = Infinity,
        maxTimeMs = -Infinity,
      } = batch;
      const key = `${reason} ${serviceName}`;
      const group = groups.get(key) ?? {
        reason,
        message,
        setting,
        remedy,
        serviceName,
        labels,
        profileTypes: new Set(),
        warnings: new Set(report.warnings),
        labelNames,
        minTimeMs,
        maxTimeMs,
        profileCount: 0,
      };
      groups.set(key, group);
      group.profileCount += profileCount;
      group.minTimeMs = Math.min(group.minTimeMs, minTimeMs);
      group.maxTimeMs = Math.max(group.maxTimeMs, maxTimeMs);
      for (const type of profileTypes) group.profileTypes.add(type);
      for (const warning of warnings) group.warnings.add(warning);
    }
  }
  return [...groups.values()];
}

function explain(
  { explanation, batches }: ReportedProfile,
  failure: RequestFailure | undefined,
): Explanation {
  if (explanation && outcomeOf(explanation.reason) === ArrivalOutcome.REJECTED) return explanation;
  if (failure) return rejectionOf(failure);
  return explanation ?? (batches?.length ? NO_PROBLEM : explainDrop("empty"));
}

/** Converts an outcome to a failure. Like the response, it hides the text of unexpected errors. */
export function failureOf(error: Error | undefined): RequestFailure | undefined {
  if (error === undefined || error instanceof DomainError) return error;
  return { code: Code.Internal, message: "internal error" };
}

function servicesOf({ labels, batches }: ReportedProfile): NonNullable<ReportedProfile["batches"]> {
  if (batches?.length) return batches;
  return [{ serviceName: labels.find(({ name }) => name === "service_name")?.value ?? "", profileTypes: [] }];
}
