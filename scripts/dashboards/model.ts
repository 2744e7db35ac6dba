/** A dashboard as plain data. `build.ts` turns it into Grafana's JSON, and lays the panels out. */
export interface Dashboard {
  /** Names the file and the UID. Links and bookmarks depend on it, so it must never change. */
  readonly name: string;
  readonly title: string;
  readonly description: string;
  /** Adds the variable `$tenant`. */
  readonly hasTenants?: true;
  /** The panels under each heading. */
  readonly rows: Readonly<Record<string, readonly Panel[]>>;
}

export interface Panel {
  /** The runbooks in docs/operations/runbooks.md refer to panels by their titles. */
  readonly title: string;
  /** The description has three parts: what is shown, what is normal, and what to do otherwise. */
  readonly shows: string;
  readonly normal: string;
  readonly action: string;
  readonly unit: keyof typeof UNITS;
  /** Maps each legend, which may contain `{{label}}`, to its PromQL expression. */
  readonly queries: Readonly<Record<string, string>>;
  /** Replaces "No data", for a panel that is empty in normal operation. */
  readonly whenEmpty?: string;
  /** Shows the current value as a colored number instead of a graph. */
  readonly stat?: Colors;
}

/** The color of the lowest values, followed by the values from which other colors apply. */
export type Colors = readonly [Color, ...(readonly [from: number, color: Color])[]];
type Color = "green" | "orange" | "red" | "text";

/** Grafana's identifiers of the units. */
export const UNITS = {
  count: "short",
  perSecond: "suffix:/s",
  profilesPerSecond: "suffix: profiles/s",
  seconds: "s",
  bytes: "bytes",
  bytesPerSecond: "binBps",
  share: "percentunit",
  cores: "suffix: cores",
} as const;
