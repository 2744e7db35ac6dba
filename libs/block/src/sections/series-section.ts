import { heap, type Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import { StringInterner, stringAt } from "@hearth/symbols";
import type { Series } from "@hearth/profile";
import { type LabelColumn, type SeriesIndex, buildSeriesIndex } from "@hearth/labels";
import { SectionReader, SectionWriter } from "../codec/section-codec.ts";
import { readStrings, writeStrings } from "./symbols-section.ts";

/**
 * Encodes the `series` section, which contains a string table, the number of series, one column per
 * label, and the fingerprints (8 bytes each).
 *
 * A label column consists of the label's name, a list of its distinct values, and one number per
 * series. That number is a 1-based index into the list, or 0 if the series does not have the label.
 */
export function encodeSeriesSection(series: readonly Series[], memory: Memory = heap): Uint8Array {
  const index = buildSeriesIndex(series);
  const strings = new StringInterner(memory);
  const columns = index.columns.map(({ name, values, valueOf }) => ({
    name: strings.internString(name),
    values: values.map((value) => strings.internString(value)),
    valueOf,
  }));
  const writer = new SectionWriter(memory);
  writeStrings(writer, strings.view());
  writer.uint(index.count);
  writer.uint(columns.length);
  for (const { name, values, valueOf } of columns) {
    writer.uint(name);
    writer.uint(values.length);
    for (const value of values) writer.uint(value);
    for (const number of valueOf) writer.uint(number);
  }
  const fingerprints = new DataView(new ArrayBuffer(index.count * 8));
  for (const [at, fingerprint] of index.fingerprints.entries())
    fingerprints.setBigUint64(at * 8, fingerprint, true);
  writer.bytes(new Uint8Array(fingerprints.buffer));
  return writer.written();
}

/**
 * Decodes a dataset's `series` section.
 *
 * @throws {DataLossError} if the section is corrupt, or an index is out of range.
 */
export function decodeSeriesSection(bytes: Uint8Array): SeriesIndex {
  const reader = new SectionReader(bytes, "series");
  const strings = readStrings(reader);
  const count = reader.count();
  const text = (number: number): string => {
    if (number >= strings.offsets.length - 1)
      throw new DataLossError(`block: unknown string: section=series index=${number}`);
    return stringAt(strings, number);
  };
  const columns = Array.from({ length: reader.count() }, () => readColumn(reader, count, text));
  const fingerprintBytes = reader.bytes(count * 8);
  reader.end();
  const view = new DataView(
    fingerprintBytes.buffer,
    fingerprintBytes.byteOffset,
    fingerprintBytes.byteLength,
  );
  const fingerprints = BigUint64Array.from({ length: count }, (_, at) => view.getBigUint64(at * 8, true));
  return { count, columns, fingerprints };
}

function readColumn(reader: SectionReader, count: number, text: (number: number) => string): LabelColumn {
  const name = text(reader.uint());
  const values = Array.from({ length: reader.count() }, () => text(reader.uint()));
  const valueOf = new Uint32Array(count);
  for (let i = 0; i < count; i++) {
    valueOf[i] = reader.uint();
    if (valueOf[i]! > values.length)
      throw new DataLossError(`block: unknown label value: section=series label=${name}`);
  }
  return { name, values, valueOf };
}
