import { DataLossError } from "@hearth/errors";
import { WORD, type ExactColumn } from "@hearth/columns";
import { checkSymbols, type Symbols } from "@hearth/symbols";
import { decodeSeries, encodeSeries } from "./encode-series.ts";
import type { ProfileColumns, ProfileRows, RowColumns, SampleColumns } from "./profile-columns.ts";

/*
 * Encoding of profile columns as bytes, which we call a batch. All numbers are little-endian, and
 * every column has the same layout as in memory: encoding copies the columns, and decoding creates
 * views of the bytes.
 *
 *   u32 magic │ u32 number of columns │ u32 byte length of each │ padding to 8 │
 *   column, padding to 8 │ column, …
 *
 * Batches are sent between threads and processes, and segments store them as they are. A change to
 * this encoding therefore needs a new version of the block format
 * (`docs/internals/block-format.md`).
 */

/** The magic number at the start of the encoding. Its bytes spell "HPC2" in ASCII. */
const MAGIC = 0x32435048;

/** The lengths of the lists of `rowColumnsOf` and `stackColumnsOf`. */
const ROW_COLUMN_COUNT = 11;
const STACK_COLUMN_COUNT = 29;

type Column = Uint8Array | Uint32Array | Int32Array | Float64Array;

const NO_BYTES = new Uint8Array(0);
const NO_DOUBLES = new Float64Array(0);

/**
 * Encodes profile columns by copying them into a single buffer, with each column aligned to 8
 * bytes. The buffer can be transferred to another thread.
 */
export function encodeProfileColumns(columns: ProfileColumns): Uint8Array<ArrayBuffer> {
  const { rows, samples, symbols } = columns;
  return pack([...rowColumnsOf(columns), ...stackColumnsOf(samples, symbols), ...optionalColumnsOf(rows)]);
}

/** Copies a batch without its samples and symbols. That saves encoding its series again. */
export function rowsOfBatch(batch: Uint8Array): Uint8Array {
  const reader = new ColumnReader(batch);
  const columns: Uint8Array[] = [];
  while (!reader.isAtEnd) columns.push(reader.bytes());
  return pack(columns.toSpliced(ROW_COLUMN_COUNT, STACK_COLUMN_COUNT));
}

function pack(parts: readonly Column[]): Uint8Array<ArrayBuffer> {
  const headerSize = align8(8 + parts.length * 4);
  const size = parts.reduce((end, part) => end + align8(part.byteLength), headerSize);
  const bytes = unfilled(size);
  const header = new Uint32Array(bytes.buffer, 0, 2 + parts.length);
  header[0] = MAGIC;
  header[1] = parts.length;
  bytes.fill(0, header.byteLength, headerSize);
  let at = headerSize;
  for (const [index, part] of parts.entries()) {
    header[2 + index] = part.byteLength;
    bytes.set(new Uint8Array(part.buffer, part.byteOffset, part.byteLength), at);
    const end = at + part.byteLength;
    at += align8(part.byteLength);
    bytes.fill(0, end, at);
  }
  return bytes;
}

/** Allocates an unpooled buffer. We skip zeroing it, because the caller overwrites every byte. */
function unfilled(size: number): Uint8Array<ArrayBuffer> {
  const { buffer } = Buffer.allocUnsafeSlow(size);
  return new Uint8Array(buffer);
}

/**
 * Decodes and fully validates profile columns, so callers can rely on every index being in range.
 * The returned columns are views into `bytes`. If `bytes` is not 8-byte aligned, it is copied
 * first.
 *
 * @throws {DataLossError} if the columns are invalid. The message describes the first problem
 *   found.
 */
export function decodeProfileColumns(bytes: Uint8Array): ProfileColumns {
  const reader = new ColumnReader(bytes);
  const series = decodeSeries(reader.bytes());
  const rows = readRows(reader);
  const samples = readSamples(reader);
  const symbols = readSymbols(reader);
  const columns = { series, rows: withOptionalColumns(rows, reader), samples, symbols };
  checkSymbols(symbols);
  checkRows(columns);
  checkLength("rows.first_sample", rows.firstSample[rows.count]!, samples.count);
  checkSamples(columns);
  return columns;
}

/**
 * Decodes and validates the output of {@link rowsOfBatch}.
 *
 * @throws {DataLossError} if the columns are invalid.
 */
export function decodeProfileRows(bytes: Uint8Array): ProfileRows {
  const reader = new ColumnReader(bytes);
  const series = decodeSeries(reader.bytes());
  const columns = { series, rows: withOptionalColumns(readRows(reader), reader) };
  checkRows(columns);
  return columns;
}

/** Lists the series and the columns of the rows, in the order in which `readRows` reads them. */
function rowColumnsOf({ series, rows }: ProfileRows): readonly Column[] {
  return [
    encodeSeries(series),
    rows.series,
    rows.timeMs,
    rows.timeRestNanos,
    rows.profileId,
    rows.total.low,
    rows.total.high ?? NO_DOUBLES,
    rows.firstSample,
    rows.period,
    rows.durationNanos,
    rows.sender ?? NO_BYTES,
  ];
}

/** Lists the columns in the order in which `readSamples` and `readSymbols` read them. */
function stackColumnsOf(samples: SampleColumns, symbols: Symbols): readonly Column[] {
  const { strings, mappings, functions, locations, lines, stacktraces } = symbols;
  return [
    samples.stacktrace,
    samples.value.low,
    samples.value.high ?? NO_DOUBLES,
    samples.spanId ?? NO_BYTES,
    samples.traceId ?? NO_BYTES,
    strings.bytes,
    strings.offsets,
    mappings.startLow,
    mappings.startHigh,
    mappings.limitLow,
    mappings.limitHigh,
    mappings.offsetLow,
    mappings.offsetHigh,
    mappings.filename,
    mappings.buildId,
    mappings.flags,
    functions.name,
    functions.systemName,
    functions.filename,
    functions.startLine,
    locations.mapping,
    locations.addressLow,
    locations.addressHigh,
    locations.firstLine,
    locations.isFolded,
    lines.functionIndex,
    lines.line,
    stacktraces.parent,
    stacktraces.location,
  ];
}

/** Lists the last three columns, without those at the end that the rows don't have. */
function optionalColumnsOf({ summed, idle }: RowColumns): readonly Column[] {
  const counts = [summed?.rowProfiles ?? NO_BYTES, summed?.setProfiles ?? NO_BYTES];
  return idle ? [...counts, idle] : summed ? counts : [];
}

function withOptionalColumns(rows: RowColumns, reader: ColumnReader): RowColumns {
  if (reader.isAtEnd) return rows;
  const summed = { rowProfiles: reader.uint32(), setProfiles: reader.uint32() };
  const idle = reader.isAtEnd ? undefined : reader.float64();
  if (!reader.isAtEnd) throw new DataLossError("profile columns: too many columns");
  return { ...rows, ...(summed.rowProfiles.length > 0 && { summed }), ...(idle && { idle }) };
}

function readRows(reader: ColumnReader): RowColumns {
  const series = reader.uint32();
  const rows = {
    count: series.length,
    series,
    timeMs: reader.float64(),
    timeRestNanos: reader.uint32(),
    profileId: reader.bytes(),
    total: reader.exact(),
    firstSample: reader.uint32(),
    period: reader.float64(),
    durationNanos: reader.float64(),
  };
  const sender = reader.uint32();
  return sender.length === 0 ? rows : { ...rows, sender };
}

function readSamples(reader: ColumnReader): SampleColumns {
  const stacktrace = reader.uint32();
  return {
    count: stacktrace.length,
    stacktrace,
    value: reader.exact(),
    spanId: reader.optionalBytes(),
    traceId: reader.optionalBytes(),
  };
}

function readSymbols(reader: ColumnReader): Symbols {
  return {
    strings: { bytes: reader.bytes(), offsets: reader.uint32() },
    mappings: {
      startLow: reader.uint32(),
      startHigh: reader.uint32(),
      limitLow: reader.uint32(),
      limitHigh: reader.uint32(),
      offsetLow: reader.uint32(),
      offsetHigh: reader.uint32(),
      filename: reader.uint32(),
      buildId: reader.uint32(),
      flags: reader.bytes(),
    },
    functions: {
      name: reader.uint32(),
      systemName: reader.uint32(),
      filename: reader.uint32(),
      startLine: reader.int32(),
    },
    locations: {
      mapping: reader.uint32(),
      addressLow: reader.uint32(),
      addressHigh: reader.uint32(),
      firstLine: reader.uint32(),
      isFolded: reader.bytes(),
    },
    lines: { functionIndex: reader.uint32(), line: reader.int32() },
    stacktraces: { parent: reader.uint32(), location: reader.uint32() },
  };
}

function checkRows({ series, rows }: ProfileRows): void {
  const { count } = rows;
  checkLength("rows.time_ms", rows.timeMs.length, count);
  checkIntegers("rows.time_ms", rows.timeMs, WORD);
  checkLength("rows.time_rest_nanos", rows.timeRestNanos.length, count);
  checkLength("rows.profile_id", rows.profileId.length, count * 16);
  checkExact("rows.total", rows.total, count);
  checkLength("rows.idle", rows.idle?.length ?? count, count);
  checkIntegers("rows.idle", rows.idle ?? NO_DOUBLES, 2 ** 64);
  checkLength("rows.period", rows.period.length, count);
  checkIntegers("rows.period", rows.period, 2 ** 64);
  checkLength("rows.duration_nanos", rows.durationNanos.length, count);
  checkIntegers("rows.duration_nanos", rows.durationNanos, 2 ** 64);
  checkLength("rows.sender", rows.sender?.length ?? count, count);
  checkLength("rows.row_profiles", rows.summed?.rowProfiles.length ?? count, count);
  checkLength("rows.set_profiles", rows.summed?.setProfiles.length ?? count, count);
  checkLength("rows.first_sample", rows.firstSample.length, count + 1);
  for (let row = 0; row < count; row++) {
    if (rows.series[row]! >= series.length)
      throw new DataLossError(`profile columns: row refers to an unknown series: row=${row}`);
    if (rows.firstSample[row]! > rows.firstSample[row + 1]!) {
      throw new DataLossError(`profile columns: row ends before its first sample: row=${row}`);
    }
  }
}

function checkSamples({ samples, symbols }: ProfileColumns): void {
  checkExact("samples.value", samples.value, samples.count);
  if (samples.spanId) checkLength("samples.span_id", samples.spanId.length, samples.count * 8);
  if (samples.traceId) checkLength("samples.trace_id", samples.traceId.length, samples.count * 16);
  const stacktraceCount = symbols.stacktraces.parent.length;
  for (let i = 0; i < samples.count; i++) {
    if (samples.stacktrace[i]! >= stacktraceCount) {
      throw new DataLossError(`profile columns: sample refers to an unknown stack trace: sample=${i}`);
    }
  }
}

function checkExact(name: string, column: ExactColumn, count: number): void {
  checkLength(name, column.low.length, count);
  checkIntegers(name, column.low, WORD);
  if (column.high === undefined) return;
  checkLength(name, column.high.length, count);
  // The low part has 52 bits, which leaves 12 of a 64-bit value.
  checkIntegers(name, column.high, 2 ** 12);
}

/** Checks that every value is a whole number and `0 <= value < bound`. */
function checkIntegers(name: string, column: Float64Array, bound: number): void {
  for (let i = 0; i < column.length; i++) {
    const value = column[i]!;
    if (!(value >= 0 && value < bound && Math.floor(value) === value)) {
      throw new DataLossError(
        `profile columns: value out of range: column=${name} index=${i} value=${value}`,
      );
    }
  }
}

function checkLength(name: string, actual: number, expected: number): void {
  if (actual !== expected) {
    throw new DataLossError(
      `profile columns: wrong column length: column=${name} actual=${actual} expected=${expected}`,
    );
  }
}

/** Reads the output of `encodeProfileColumns`, one column at a time. */
export class ColumnReader {
  readonly #bytes: Uint8Array;
  readonly #lengths: Uint32Array;
  #column = 0;
  #at: number;

  /** Starts at the first column. If `encoded` is not 8-byte aligned, it is copied. */
  constructor(encoded: Uint8Array) {
    const bytes = encoded.byteOffset % 8 === 0 ? encoded : new Uint8Array(encoded);
    if (bytes.length < 8) throw new DataLossError(`profile columns: too short: size_bytes=${bytes.length}`);
    const [magic, count] = new Uint32Array(bytes.buffer, bytes.byteOffset, 2);
    if (magic !== MAGIC || 8 + count! * 4 > bytes.length)
      throw new DataLossError("profile columns: invalid header");
    this.#bytes = bytes;
    this.#lengths = new Uint32Array(bytes.buffer, bytes.byteOffset + 8, count);
    this.#at = align8(8 + count! * 4);
  }

  skip(columns: number): void {
    for (let i = 0; i < columns; i++) this.#next(1);
  }

  bytes(): Uint8Array {
    const { offset, length } = this.#next(1);
    return new Uint8Array(this.#bytes.buffer, offset, length);
  }

  optionalBytes(): Uint8Array | undefined {
    const bytes = this.bytes();
    return bytes.length === 0 ? undefined : bytes;
  }

  uint32(): Uint32Array {
    const { offset, length } = this.#next(4);
    return new Uint32Array(this.#bytes.buffer, offset, length);
  }

  int32(): Int32Array {
    const { offset, length } = this.#next(4);
    return new Int32Array(this.#bytes.buffer, offset, length);
  }

  float64(): Float64Array {
    const { offset, length } = this.#next(8);
    return new Float64Array(this.#bytes.buffer, offset, length);
  }

  exact(): ExactColumn {
    const low = this.float64();
    const high = this.float64();
    return { low, high: high.length === 0 ? undefined : high };
  }

  get isAtEnd(): boolean {
    return this.#column === this.#lengths.length;
  }

  #next(elementSize: number): { offset: number; length: number } {
    const byteLength = this.#lengths[this.#column++];
    if (
      byteLength === undefined ||
      byteLength % elementSize !== 0 ||
      this.#at + byteLength > this.#bytes.length
    ) {
      throw new DataLossError(`profile columns: invalid column: index=${this.#column - 1}`);
    }
    const offset = this.#bytes.byteOffset + this.#at;
    this.#at += align8(byteLength);
    return { offset, length: byteLength / elementSize };
  }
}

function align8(size: number): number {
  return (size + 7) & ~7;
}
