import { type ExactColumn, exactToBigInt } from "@hearth/columns";
import { JsonWriter, WireWriter } from "@hearth/columns/protobuf";
import type { ResponseLimit, Encoding } from "@hearth/runtime";
import type { BarRows } from "@hearth/tree";

/*
 * Encodes the messages FlameGraph and FlameGraphDiff of querier.v1 directly from columns. Generated
 * code would need an object per row and a BigInt for each of up to hundreds of thousands of values,
 * and take several times as long as the rest of a flame graph query.
 */

const NAMES = 1;
const LEVELS = 2;
const LEVEL_VALUES = 1;
/** The protobuf field number of the first entry in {@link Sums}. The others follow it. */
const FIRST_SUM = 3;

const TWO_32 = 2 ** 32;
/** The factor that converts a value's `high` part from units of 2^52 to units of 2^32. */
const HIGH_SHIFT = 2 ** 20;

/** The message's int64 fields, such as `total` and `maxSelf`, ordered by field number. */
export type Sums = readonly (readonly [name: string, value: bigint])[];

/** Encodes a `FlameGraph` or `FlameGraphDiff` message as JSON or binary protobuf. */
export function encodeBars(
  bars: BarRows,
  sums: Sums,
  format: Encoding,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  return format === "json" ? toJson(bars, sums, limit) : toBinary(bars, sums, limit);
}

function toBinary(
  { names, rowStarts, values }: BarRows,
  sums: Sums,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  const out = new WireWriter(1 << 16, limit.check);
  for (const name of names) out.bytes(NAMES, name);
  for (let row = 0; row + 1 < rowStarts.length; row++) {
    const level = out.begin(LEVELS);
    const packed = out.begin(LEVEL_VALUES);
    writeVarints(out, values, rowStarts[row]!, rowStarts[row + 1]!);
    out.end(packed);
    out.end(level);
  }
  for (const [index, [, value]] of sums.entries()) out.int64(FIRST_SUM + index, value);
  return out.finish();
}

function writeVarints(out: WireWriter, { low, high }: ExactColumn, first: number, end: number): void {
  for (let i = first; i < end; i++) {
    const upper = Math.floor(low[i]! / TWO_32) + (high ? high[i]! * HIGH_SHIFT : 0);
    out.element(low[i]! >>> 0, upper >>> 0);
  }
}

function toJson(
  { names, rowStarts, values }: BarRows,
  sums: Sums,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  const out = new JsonWriter(1 << 16, limit.check);
  out.beginObject();
  out.beginList("names");
  for (const name of names) out.text(name);
  out.endList();
  out.beginList("levels");
  for (let row = 0; row + 1 < rowStarts.length; row++) {
    out.beginObject();
    out.beginList("values");
    writeElements(out, values, rowStarts[row]!, rowStarts[row + 1]!);
    out.endList();
    out.endObject();
  }
  out.endList();
  for (const [name, value] of sums) out.int64(name, value);
  out.endObject();
  return out.finish();
}

function writeElements(out: JsonWriter, values: ExactColumn, first: number, end: number): void {
  const { low, high } = values;
  if (!high) return out.elements(low, first, end);
  for (let i = first; i < end; i++) out.element(high[i] === 0 ? low[i]! : exactToBigInt(values, i));
}
