/**
 * The kind of a block says how it was made, and so what it contains. Stored metadata, the
 * metastore's state and protobuf messages encode the kind as a number called `level`. Only this
 * file knows what those numbers mean, and their meaning must never change. See
 * docs/internals/block-format.md.
 */
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

/**
 * Kinds are shared objects, so a block needs only a pointer to one. They lose their identity when
 * they are sent to another thread, so compare them by `type` or with {@link compareKinds}.
 */
export type BlockKind =
  | LeveledKind
  /** The small blocks of a past day, compacted into one. The rows are unchanged. */
  | Kind<"daily">
  | DownsampledKind
  | RollupKind
  /** No version of Hearth may use this number. */
  | Kind<"invalid">;

interface Kind<Type extends string> {
  readonly type: Type;
  /** The number that encodes this kind. It is also the label `level` of metrics. */
  readonly storedLevel: number;
  /** If rows are summed over time, the length of the intervals. They are aligned to the epoch. */
  readonly resolutionMs?: number;
}

/** A segment, which may have profiles of many tenants, or a block that ordinary merges produced. */
export interface LeveledKind extends Kind<"segment" | "merged"> {
  /** The number of merges behind the block, from 0 to {@link MAX_LEVEL}. */
  readonly level: number;
}

/** Blocks of a past day, compacted into one with a single row per series and interval. */
export interface DownsampledKind extends Kind<"downsampled"> {
  readonly resolutionMs: number;
  /** The resolution as it appears in tenant limits and on web pages. */
  readonly name: "5m" | "1h";
}

/**
 * A rollup repeats all profiles of one tenant in one period of time, with fewer samples and labels.
 * It has no profiles of its own, and can be built again at any time. See
 * docs/internals/long-ranges.md.
 */
export interface RollupKind extends Kind<"rollup"> {
  /** The length of the period, or 0 for numbers that are reserved for later versions. */
  readonly periodMs: number;
}

/** The time range `[startMs, endMs)`. */
export interface TimeSpan {
  readonly startMs: number;
  readonly endMs: number;
}

/** The period that a rollup covers. It starts at a multiple of its length. */
export interface RollupPeriod extends TimeSpan {
  readonly kind: RollupKind;
}

/** The highest level that ordinary merges produce. */
export const MAX_LEVEL = 3;

export const SEGMENT: LeveledKind = { type: "segment", storedLevel: 0, level: 0 };
export const DAILY: BlockKind = { type: "daily", storedLevel: 4 };

/** The finest resolution comes first. */
export const DOWNSAMPLED_KINDS: readonly DownsampledKind[] = [
  { type: "downsampled", storedLevel: 5, resolutionMs: 5 * MINUTE_MS, name: "5m" },
  { type: "downsampled", storedLevel: 6, resolutionMs: HOUR_MS, name: "1h" },
];

/** The shortest period comes first. */
export const ROLLUP_KINDS: readonly RollupKind[] = [
  { type: "rollup", storedLevel: 8, periodMs: HOUR_MS },
  { type: "rollup", storedLevel: 9, periodMs: 4 * HOUR_MS },
  { type: "rollup", storedLevel: 10, periodMs: DAY_MS },
];

const BY_STORED_LEVEL: readonly BlockKind[] = [
  SEGMENT,
  ...[1, 2, MAX_LEVEL].map((level): BlockKind => ({ type: "merged", storedLevel: level, level })),
  DAILY,
  ...DOWNSAMPLED_KINDS,
  { type: "invalid", storedLevel: 7 },
  ...ROLLUP_KINDS,
  ...[11, 12, 13, 14, 15].map((storedLevel): BlockKind => ({ type: "rollup", storedLevel, periodMs: 0 })),
];
for (const kind of BY_STORED_LEVEL) Object.freeze(kind);

/** Decodes a stored `level`. Every number has a kind, whose `storedLevel` is that number. */
export function kindOfLevel(storedLevel: number): BlockKind {
  return BY_STORED_LEVEL[storedLevel] ?? { type: "invalid", storedLevel };
}

/** Decodes a job's `output_level`, which is 0 for an ordinary merge or a rewrite. */
export function targetKindOfLevel(outputLevel: number): BlockKind | undefined {
  return outputLevel === 0 ? undefined : kindOfLevel(outputLevel);
}

/**
 * Orders kinds as compaction passes profiles through them: segments, merged blocks by level, daily
 * blocks, and downsampled blocks by resolution. Rollups come last, by the length of their period.
 */
export function compareKinds(a: BlockKind, b: BlockKind): number {
  return a.storedLevel - b.storedLevel;
}

/** Returns the kind that follows in the order of {@link compareKinds}. */
export function nextKind(kind: BlockKind): BlockKind {
  return kindOfLevel(kind.storedLevel + 1);
}

/**
 * Returns the kind of a compaction job's outputs. A rewrite, which only drops deleted rows, keeps
 * the kind of its sources.
 *
 * @param job.targetKind - the kind that the job was told to produce, if any.
 */
export function outputKindOf(
  sources: BlockKind,
  job: { readonly targetKind?: BlockKind | undefined; readonly isRewrite: boolean },
): BlockKind {
  return job.targetKind ?? (job.isRewrite ? sources : nextKind(sources));
}

/** Returns whether blocks of this kind still have an ordinary merge ahead of them. */
export function isBelowMaxLevel(kind: BlockKind): kind is LeveledKind & { readonly level: 0 | 1 | 2 } {
  return (kind.type === "segment" || kind.type === "merged") && kind.level < MAX_LEVEL;
}

/** Returns whether blocks are merged again within minutes, so that sorting them would not pay. */
export function isShortLived(kind: BlockKind): boolean {
  return isBelowMaxLevel(kind) && kind.level < 2;
}

/** Returns whether a kind is the result of compacting a past day, with or without downsampling. */
export function isPastDayKind(kind: BlockKind | undefined): boolean {
  return kind?.type === "daily" || kind?.type === "downsampled";
}

/** Returns the period around `timeMs` that a rollup covers, or undefined for other kinds. */
export function rollupPeriodOf(kind: BlockKind, timeMs: number): RollupPeriod | undefined {
  if (kind.type !== "rollup" || kind.periodMs === 0) return undefined;
  const startMs = Math.floor(timeMs / kind.periodMs) * kind.periodMs;
  return { kind, startMs, endMs: startMs + kind.periodMs };
}

/** Returns the number of whole UTC days between the Unix epoch and a time in Unix milliseconds. */
export function dayOf(timeMs: number): number {
  return Math.floor(timeMs / DAY_MS);
}
