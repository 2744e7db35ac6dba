import { heap, type Memory, WORD } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import { SectionReader, SectionWriter } from "../codec/section-bytes.ts";
import type { MarkedProfiles, ProfileEnds } from "../profile-ends.ts";
import { type Rollup, sumOf } from "../roll-up.ts";

const SECTION = "rollup";

/** The contents of a dataset's `rollup` section. */
export interface DatasetRollups {
  /** One rollup per profile type. */
  readonly types: readonly Rollup[];
  readonly ends: ProfileEnds;
}

/**
 * Encodes the `rollup` section. It starts with a directory of the profile types, followed by the
 * hashed IDs of the dataset's earliest and latest profiles. The stack traces and sums for each
 * profile type come last.
 */
export function encodeRollups({ types, ends }: DatasetRollups, memory: Memory = heap): Uint8Array {
  const directory = new SectionWriter(memory);
  const sums = new SectionWriter(memory);
  directory.uint(types.length);
  for (const rollup of types) {
    const { value, rowCount } = rollup;
    const total = sumOf(value);
    const start = sums.length;
    const unit = value.high ? 1 : greatestDivisor(value.low);
    writeSums(sums, rollup, unit);
    writeText(directory, rollup.profileType);
    directory.uint(rowCount);
    directory.integer(total.low);
    directory.integer(total.high);
    directory.uint(rollup.stacktrace.length);
    directory.integer(value.high ? 0 : unit);
    directory.uint(sums.length - start);
  }
  writeMarked(directory, ends.head);
  writeMarked(directory, ends.tail);
  directory.bytes(sums.written());
  return directory.written();
}

/**
 * Decodes the rollups for the given profile types and skips all others.
 *
 * @returns the rollups in the order of `profileTypes`, or undefined if any requested type has no
 *   rollup.
 * @throws {DataLossError} if the section is damaged or its sums do not match the stored totals.
 */
export function decodeRollups(
  bytes: Uint8Array,
  profileTypes: readonly string[],
): DatasetRollups | undefined {
  const reader = new SectionReader(bytes, SECTION);
  const entries = Array.from({ length: reader.count() }, () => readEntry(reader));
  const ends = { head: readMarked(reader), tail: readMarked(reader) };
  const parts = new Map(
    entries.map((entry) => [entry.profileType, { entry, part: reader.bytes(entry.sizeBytes) }]),
  );
  reader.end();
  const types: Rollup[] = [];
  for (const profileType of profileTypes) {
    const found = parts.get(profileType);
    if (!found) return undefined;
    types.push(readSums(found.part, found.entry));
  }
  return { types, ends };
}

interface DirectoryEntry {
  readonly profileType: string;
  readonly rowCount: number;
  readonly total: { readonly low: number; readonly high: number };
  /** Number of stack traces. */
  readonly count: number;
  /**
   * The common factor that the sums were divided by before they were stored. The special value 0
   * means that the sums were not divided and are stored in two columns: first their low parts, then
   * their high parts.
   */
  readonly unit: number;
  readonly sizeBytes: number;
}

function readEntry(reader: SectionReader): DirectoryEntry {
  return {
    profileType: new TextDecoder("utf-8", { ignoreBOM: true }).decode(reader.bytes(reader.uint())),
    rowCount: reader.uint(),
    total: { low: reader.integer(), high: reader.integer() },
    count: reader.uint(),
    unit: reader.integer(),
    sizeBytes: reader.uint(),
  };
}

function writeMarked(writer: SectionWriter, { startMs, endMs, marks }: MarkedProfiles): void {
  writer.integer(startMs);
  writer.integer(endMs);
  writer.uint(marks.length);
  for (let i = 0; i < marks.length; i++) writer.uint(marks[i]! - (marks[i - 1] ?? 0));
}

function readMarked(reader: SectionReader): MarkedProfiles {
  const startMs = reader.integer();
  const endMs = reader.integer();
  const marks = new Uint32Array(reader.count());
  for (let i = 0; i < marks.length; i++) marks[i] = (marks[i - 1] ?? 0) + reader.uint();
  return { startMs, endMs, marks };
}

/** Writes a rollup column by column: first the delta-encoded stack trace indexes, then the sums. */
function writeSums(writer: SectionWriter, { stacktrace, value }: Rollup, unit: number): void {
  for (let i = 0, last = 0; i < stacktrace.length; i++) {
    writer.uint(stacktrace[i]! - last);
    last = stacktrace[i]!;
  }
  const { low, high } = value;
  for (let i = 0; i < low.length; i++) writer.integer(low[i]! / unit);
  if (high) for (let i = 0; i < high.length; i++) writer.integer(high[i]!);
}

function readSums(bytes: Uint8Array, entry: DirectoryEntry): Rollup {
  const { profileType, rowCount, count, unit } = entry;
  // Every entry takes at least two bytes, so reject a count that cannot fit in the data. Otherwise,
  // a corrupt count could make us allocate gigabytes of memory.
  if (count * 2 > bytes.length)
    throw new DataLossError(`block: more entries than bytes: section=${SECTION} entries=${count}`);
  const reader = new SectionReader(bytes, SECTION);
  const stacktrace = new Uint32Array(count);
  for (let i = 0, last = 0; i < count; i++) {
    const step = reader.uint();
    last += step;
    if ((step === 0 && i > 0) || last > 0xffffffff)
      throw new DataLossError(
        `block: stack traces are not in ascending order: section=${SECTION} entry=${i}`,
      );
    stacktrace[i] = last;
  }
  const low = new Float64Array(count);
  for (let i = 0; i < count; i++) {
    low[i] = reader.integer() * (unit === 0 ? 1 : unit);
    if (low[i]! >= WORD) throw new DataLossError(`block: sum out of range: section=${SECTION} entry=${i}`);
  }
  const high = unit === 0 ? new Float64Array(count) : undefined;
  if (high) for (let i = 0; i < count; i++) high[i] = reader.integer();
  reader.end();
  const value = { low, high };
  const total = sumOf(value);
  if (total.low !== entry.total.low || total.high !== entry.total.high)
    throw new DataLossError(`block: sums do not add up: section=${SECTION} type=${profileType}`);
  return { profileType, rowCount, stacktrace, value };
}

function writeText(writer: SectionWriter, text: string): void {
  const bytes = new TextEncoder().encode(text);
  writer.uint(bytes.length);
  writer.bytes(bytes);
}

/**
 * Returns the greatest common divisor of the values, or 1 if the array is empty. Factoring out this
 * divisor saves space for CPU profiles, whose values are all multiples of the sampling period.
 */
function greatestDivisor(values: Float64Array): number {
  let divisor = 0;
  for (let i = 0; i < values.length && divisor !== 1; i++) {
    for (let rest = values[i]!; rest !== 0;) [divisor, rest] = [rest, divisor % rest];
  }
  return divisor === 0 ? 1 : divisor;
}
