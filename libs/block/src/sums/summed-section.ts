/**
 * Encodes the block sections that hold the total of each series per minute or hour. All have the
 * same format.
 */
import { WORD } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import { buildSeriesIndex, type SeriesIndex } from "@hearth/labels";
import { ENDPOINT_LABELS, INSTANCE_LABELS } from "@hearth/labels/identity";
import { KNOWN_TYPES, knownType } from "@hearth/labels/known-types";
import {
  DurationInferrer,
  Intervals,
  meanDurationMs,
  type ProfileRows,
  type RowColumns,
  stampsEnd,
} from "@hearth/profile";
import { NEIGHBOR_MS } from "@hearth/profile/cadence";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { type EncodedSection, SectionReader, SectionWriter } from "../codec/section-codec.ts";
import { sequence, sumOf } from "../subsamples/retained-samples.ts";
import { decodeSeriesSection, encodeSeriesSection } from "../sections/series-section.ts";
import type { BlockKind } from "../block-kind.ts";
import {
  type BuiltSums,
  emptyColumns,
  isWorkloadOrVersionLabel,
  type MeasuredRows,
  measureRows,
  RowSummer,
  timingOf,
  typedRows,
} from "./summed-rows.ts";

export const SUMMED_INTERVALS_MS = {
  minutes: MINUTE_MS,
  instances: MINUTE_MS,
  endpoints: MINUTE_MS,
  hours: HOUR_MS,
} as const;

export type SummedKind = keyof typeof SUMMED_INTERVALS_MS;

/**
 * `minutes` lacks these labels, so that the list of services stays cheap. The detector of anomalies
 * needs them, but never both kinds at once. So each kind has sums by minute of its own, which are
 * far fewer than those of all combinations.
 */
export const PLACE_LABELS = { instances: INSTANCE_LABELS, endpoints: ENDPOINT_LABELS } as const;

export type PlaceKind = keyof typeof PLACE_LABELS;

/**
 * Tells whether the sums by place cover a profile type. Counts of samples, objects and waits would
 * double their size, and say no more than the time or the bytes that come with them.
 */
export function hasPlaceSums(profileTypeId: string): boolean {
  const type = knownType(profileTypeId);
  return type?.unit !== "count" || type === KNOWN_TYPES.goroutines;
}

/** The sums of one kind of place may take this much memory, which is enough for about 200,000. */
const MAX_PLACE_BYTES = 64 << 20;

export interface SummedRows {
  readonly index: SeriesIndex;
  readonly rows: RowColumns;
  /** A query that filters or groups by one of these labels cannot use the sums. */
  readonly droppedLabels: readonly string[];
  /**
   * Hashes of the summed profiles; see {@link profileHashes}. A rollup (a downsampled copy of a
   * whole period) needs none, since a query that uses it reads no other block for that period.
   */
  readonly hashes: Float64Array;
}

/** Stored times count from the start of the minute of the dataset's first profile. */
interface SummedPlace {
  readonly kind: SummedKind;
  readonly minTimeMs: number;
}

/** The upper 20 bits of a profile's hash are its minute, which wraps around after two years. */
const MINUTE_FACTOR = 2 ** 32;
const HASH_RANGE = 2 ** 52;

/**
 * Returns a short hash of each profile's minute and ID, in ascending order. A retried push may put
 * a profile into two blocks, and a query cannot subtract the duplicate from a sum. So it reads the
 * sums of a dataset only if that has no hash in common with any other dataset.
 */
export function profileHashes({ timeMs, profileId }: RowColumns): Float64Array {
  const ids = new DataView(profileId.buffer, profileId.byteOffset, profileId.length);
  const hashes = timeMs.map((ms, row) => {
    let hash = 0;
    for (let at = 16 * row; at < 16 * row + 16; at += 4) hash ^= ids.getInt32(at, true);
    return hashPrefixOf(ms) + (hash >>> 0);
  });
  return hashes.sort().filter((hash, i) => i === 0 || hash !== hashes[i - 1]);
}

/** Tells whether two results of {@link profileHashes} have a hash in common. */
export function hashesIntersect(a: Float64Array, b: Float64Array): boolean {
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    if (a[i] === b[j]) return true;
    if (a[i]! < b[j]!) i++;
    else j++;
  }
  return false;
}

/** Returns the sums by minute of a dataset in a block of `kind`, unless they save too little. */
export function encodeMinutes({ series, rows }: ProfileRows, kind: BlockKind): EncodedSection[] {
  const index = buildSeriesIndex(series);
  const dataset = {
    index,
    rows,
    selected: sequence(rows.count),
    resolutionMs: kind.resolutionMs,
  };
  const minTimeMs = rows.timeMs.reduce((a, b) => Math.min(a, b));
  // Sums store durations, and we infer those from this dataset alone. That matters little if it is
  // long, or has several uploads of each sender.
  const isShort = rows.timeMs.every((timeMs) => timeMs < minTimeMs + 2 * NEIGHBOR_MS);
  const typed = typedRows(dataset);
  const inferrer = new DurationInferrer().add(typed, new Intervals(typed).rowsToInfer(dataset.selected));
  if (isShort && inferrer.hasLoneUploads()) return [];
  const varying = index.columns.filter(({ values, valueOf }) => values.length > 1 || valueOf.includes(0));
  const dropped = varying.map(({ name }) => name).filter((name) => !isWorkloadOrVersionLabel(name));
  const summer = new RowSummer(MINUTE_MS, dropped);
  const measured = measureRows(dataset, inferrer);
  summer.add(measured);
  const sums = summer.build();
  if (2 * sums.rows.count > rows.count) return [];
  const places = new PlaceSums({ all: index.columns.map(({ name }) => name), dropped });
  places.add(measured);
  return [
    encodeSummedRows(sums, { kind: "minutes", minTimeMs }, profileHashes(rows)),
    ...places.encode(minTimeMs),
  ];
}

/** Builds the sections `instances` and `endpoints`. */
export class PlaceSums {
  readonly #summers = new Map<PlaceKind, RowSummer>();
  readonly #maxBytes: number;

  /**
   * @param labels - the names of all labels, and of those that `minutes` drops.
   * @param memoryBytes - the limit for both kinds together. A kind with more sums is left out.
   */
  constructor({ all, dropped }: Record<"all" | "dropped", readonly string[]>, memoryBytes = Infinity) {
    this.#maxBytes = Math.min(MAX_PLACE_BYTES, memoryBytes / 2);
    const open = (kind: PlaceKind, names: readonly string[]): void => {
      if (!PLACE_LABELS[kind].some((name) => names.includes(name))) return;
      const others = dropped.filter((name) => !PLACE_LABELS[kind].includes(name));
      this.#summers.set(kind, new RowSummer(MINUTE_MS, others));
    };
    open("instances", dropped);
    // Even a single endpoint gets the section, so that the metadata tells which datasets have any.
    open("endpoints", all);
  }

  add(measured: MeasuredRows): void {
    const isCovered = typedRows(measured).types.map(hasPlaceSums);
    const selected = measured.selected.filter((row) => isCovered[measured.rows.series[row]!]);
    for (const [kind, summer] of this.#summers) {
      // The other types have series without sums, so that a query notices if it selects one.
      summer.addSeries(measured.index, this.#maxBytes);
      summer.add({ ...measured, selected }, this.#maxBytes);
      if (summer.sizeBytes > this.#maxBytes) this.#summers.delete(kind);
    }
  }

  /** If no rows were added, the sections only say that there are such places. */
  encode(minTimeMs: number): EncodedSection[] {
    return Array.from(this.#summers, ([kind, summer]) => {
      const sums = summer.build();
      const droppedLabels = sums.rows.count > 0 ? sums.droppedLabels : PLACE_LABELS[kind];
      return encodeSummedRows({ ...sums, droppedLabels }, { kind, minTimeMs });
    });
  }
}

export function encodeSummedRows(
  { series, rows, droppedLabels, linkedSeries }: BuiltSums,
  { kind, minTimeMs }: SummedPlace,
  hashes: Float64Array = new Float64Array(),
): EncodedSection {
  const writer = new SectionWriter();
  const index = encodeSeriesSection(series);
  writer.uint(index.length);
  writer.bytes(index);
  writer.uint(droppedLabels.length);
  for (const name of droppedLabels) writer.string(name);

  const column = (valueOf: (row: number) => number): void => {
    for (let row = 0; row < rows.count; row++) writer.integer(valueOf(row));
  };
  writer.uint(rows.count);
  column((row) => rows.series[row]!);
  column((row) => linkedSeries[row]!);
  column((row) => rows.timeMs[row]! - previousMs(rows, row, minTimeMs));
  column((row) => rows.timeMs[row]! - rows.firstTimeMs![row]!);
  column((row) => rows.total.low[row]!);
  column((row) => rows.total.high?.[row] ?? 0);
  column((row) => rows.summed!.rowProfiles[row]!);
  column((row) => rows.summed!.setProfiles[row]!);
  column((row) => meanDurationMs(rows, row));
  column((row) => rows.sender![row]!);

  writer.uint(hashes.length);
  for (const [i, hash] of hashes.entries())
    writer.integer((HASH_RANGE + hash - (hashes[i - 1] ?? hashPrefixOf(minTimeMs))) % HASH_RANGE);
  if (rows.idle) {
    column((row) => rows.idle![row]! % WORD);
    column((row) => Math.floor(rows.idle![row]! / WORD));
  }
  return { kind, raw: writer.written(), compression: "normal" };
}

/**
 * Decodes a section of sums into rows with totals and counts, but without samples.
 *
 * @throws {DataLossError} if the section is corrupt.
 */
export function decodeSummedRows(bytes: Uint8Array, { kind, minTimeMs }: SummedPlace): SummedRows {
  const reader = new SectionReader(bytes, kind);
  const index = decodeSeriesSection(reader.bytes(reader.uint()));
  const droppedLabels = Array.from({ length: reader.count() }, () =>
    Buffer.from(reader.bytes(reader.uint())).toString(),
  );

  const count = reader.count();
  const column = (length = count): Float64Array => {
    const values = new Float64Array(length);
    for (let i = 0; i < length; i++) values[i] = reader.integer();
    return values;
  };
  const [series, linkedSeries] = [new Uint32Array(column()), column()];
  const [timeMs, firstTimeMs, low, high] = [column(), column(), column(), column()];
  const summed = { rowProfiles: new Uint32Array(column()), setProfiles: new Uint32Array(column()) };
  const total = { low, high: sumOf(high) > 0 ? high : undefined };
  const rows = {
    ...emptyColumns(count),
    series,
    timeMs,
    firstTimeMs,
    total,
    summed,
    durationNanos: column(),
    sender: new Uint32Array(column()),
  };
  const hashes = column(reader.count());
  const idle = reader.isAtEnd ? undefined : column().map((low) => low + WORD * reader.integer());
  reader.end();

  const [ids, fingerprints] = [
    new Uint32Array(rows.profileId.buffer),
    new Uint32Array(index.fingerprints.buffer),
  ];
  for (let row = 0; row < count; row++) {
    if (Math.max(series[row]!, linkedSeries[row]!) >= index.count)
      throw new DataLossError(`block: row refers to an unknown series: section=${kind} row=${row}`);
    timeMs[row]! += previousMs(rows, row, minTimeMs);
    firstTimeMs[row] = timeMs[row]! - firstTimeMs[row]!;
    rows.durationNanos[row]! *= 1e6 * summed.rowProfiles[row]!;
    // Make up IDs that are equal for sums with profiles in common, as `ProfileCounter` expects.
    ids[4 * row] = timeMs[row]! / SUMMED_INTERVALS_MS[kind];
    ids[4 * row + 1] = timingOf(meanDurationMs(rows, row), stampsEnd(rows, row));
    ids[4 * row + 2] = fingerprints[2 * linkedSeries[row]!]!;
    ids[4 * row + 3] = fingerprints[2 * linkedSeries[row]! + 1]!;
  }
  for (let i = 0, hash = hashPrefixOf(minTimeMs); i < hashes.length; i++)
    hashes[i] = hash = (hash + hashes[i]!) % HASH_RANGE;
  return { index, rows: idle ? { ...rows, idle } : rows, droppedLabels, hashes };
}

function previousMs({ series, timeMs }: RowColumns, row: number, minTimeMs: number): number {
  return row > 0 && series[row] === series[row - 1] ? timeMs[row - 1]! : minTimeMs - (minTimeMs % MINUTE_MS);
}

function hashPrefixOf(timeMs: number): number {
  return ((timeMs / MINUTE_MS) & (HASH_RANGE / MINUTE_FACTOR - 1)) * MINUTE_FACTOR;
}
