/** The JSON form of `hearth.v1.ListChangesResponse`, which documents the fields. */
export interface ChangeReport {
  readonly services: readonly ServiceChanges[];
  readonly fleetChange?: number;
  readonly isGauge: boolean;
  readonly startMs: number;
  readonly stepMs: number;
}

export interface ServiceChanges {
  readonly serviceName: string;
  readonly level: number;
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
  /** The level over time. A point without profiles has the value {@link NO_PROFILES}. */
  readonly points: readonly number[];
  readonly previousPoints: readonly number[];
  readonly intervalMs: number;
  readonly hasRecurringSpikes: boolean;
}

export interface ChangeEvent {
  readonly type: "step" | "spike";
  readonly timeMs: number;
  /** `after.level / before.level - 1`. The UI shows this number as the change "in total". */
  readonly totalChange: number;
  readonly before: MeasuredPeriod;
  /** For a spike, this period is the spike itself. */
  readonly after: MeasuredPeriod;
  readonly release?: Release;
  readonly isOver: boolean;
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
}

/** Marks a point without profiles, because JSON has no NaN. */
export const NO_PROFILES = -1;
