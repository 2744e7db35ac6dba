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

/** An anomaly, or a regression that the totals don't show. Its `finding` judges the code. */
export interface ChangeEvent {
  readonly type: "step" | "leak" | "spike";
  readonly timeMs: number;
  /** `after.level / before.level - 1`, or 0 if there was nothing before. */
  readonly totalChange: number;
  readonly before: MeasuredPeriod;
  /** It has the present level, or the highest one if the event is over. */
  readonly after: MeasuredPeriod;
  /** The release that is responsible. */
  readonly release?: Release;
  readonly isOver: boolean;
  /** Whether the level has clearly risen. The two levels then say more than a verdict. */
  readonly isAnomaly?: boolean;
  /** When the level was back. It is absent if that has not happened, or is not known. */
  readonly endMs?: number;
  readonly finding?: CheckedFinding;
  readonly coincidingRelease?: Release;
  /** It is absent if the event concerns the whole service or workload. */
  readonly place?: Place;
  /** Names the part of the service, such as a namespace, if it has several. */
  readonly workload?: string;
  /** They select the workload and the place among the service's series. */
  readonly matchers?: readonly string[];
  /** The other profile types that rose at the same time, and in the same code. */
  readonly otherProfileTypeIds?: readonly string[];
}

/** Some instances of a service, or one of its endpoints. Levels are those of one of them. */
export interface Place {
  readonly type: "instance" | "new instance" | "endpoint";
  readonly label: string;
  readonly values: readonly string[];
  /** The level of the other instances at the same time, or that of the rest of the service. */
  readonly peerLevel: number;
  /** The place's level over time, like {@link ServiceChanges.points}. */
  readonly points: readonly number[];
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
