import type { Acceptance, Finding } from "../regressions/finding.ts";

/** The JSON form of `hearth.v1.ListChangesResponse`, which documents the fields. */
export interface ChangeReport {
  readonly services: readonly ServiceChanges[];
  readonly fleetChange?: number;
  readonly isGauge: boolean;
  readonly startMs: number;
  readonly stepMs: number;
  readonly pendingChecks: number;
  readonly replacedEbpf?: readonly { readonly serviceName: string; readonly preferredService: string }[];
}

export interface ServiceChanges {
  readonly serviceName: string;
  /** The usage level: the value per second, or for a gauge the mean per instance. */
  readonly level: number;
  /** For how long the service sent profiles in the period. */
  readonly activeMs: number;
  /**
   * `previousLevel`, `periodChange` and `changeAgainstFleet` are absent if the previous period has
   * too little data to compare with.
   */
  readonly previousLevel?: number;
  readonly periodChange?: number;
  readonly changeAgainstFleet?: number;
  /** The most important event comes first. */
  readonly events: readonly ChangeEvent[];
  readonly releases: readonly Release[];
  /** The usage level over time. A point without profiles has the value `NO_PROFILES`. */
  readonly points: readonly number[];
  readonly previousPoints: readonly number[];
  readonly intervalMs: number;
  readonly hasRecurringSpikes: boolean;
  readonly versionLabel: string;
  readonly selectedVersions?: readonly string[];
  readonly profileTypeId: string;
  readonly recentReleases?: readonly RecentRelease[];
}

export interface RecentRelease {
  readonly release: Release;
  readonly profileTypeId: string;
  readonly acceptance?: Acceptance;
}

/** A change in a service's usage. Its `finding` is the verdict on whether the code caused it. */
export interface ChangeEvent {
  readonly type: "step" | "leak" | "spike";
  readonly timeMs: number;
  /** `after.level / before.level - 1`. The UI shows this number as the change "in total". */
  readonly totalChange: number;
  readonly before: MeasuredPeriod;
  /** For a spike, this period is the spike itself. */
  readonly after: MeasuredPeriod;
  /** The release that is responsible. */
  readonly release?: Release;
  readonly isOver: boolean;
  readonly finding?: CheckedFinding;
  readonly coincidingRelease?: Release;
}

export interface MeasuredPeriod {
  readonly startMs: number;
  readonly endMs: number;
  readonly level: number;
}

export interface Release {
  readonly label: string;
  readonly version: string;
  readonly previousVersion: string;
  readonly timeMs: number;
  readonly finding?: CheckedFinding;
}

/** A finding with the selections that were compared. They are absent if it is too early. */
export interface CheckedFinding extends Finding {
  readonly a?: ComparedSelection;
  readonly b?: ComparedSelection;
  readonly workload?: string;
}

export interface ComparedSelection {
  readonly labelSelector: string;
  readonly start: number;
  readonly end: number;
}

/** The JSON form of `hearth.v1.ServiceFinding`. */
export interface ServiceFinding {
  readonly serviceName: string;
  readonly profileTypeId: string;
  readonly timeMs: number;
  readonly release?: Release;
  readonly finding: CheckedFinding;
  readonly endMs: number;
}
