import { bytesTag, numberTag, type WireReader } from "@hearth/columns/protobuf";
import type { OtlpAttribute, OtlpAttributeValue } from "../export/otlp-export.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes the `KeyValue` message that ends at `end`. */
export function readKeyValue(reader: WireReader, end: number): OtlpAttribute {
  let key = "";
  let keyIndex = 0;
  let value: OtlpAttributeValue;
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === bytesTag(1)) key = readText(reader, end);
    else if (tag === bytesTag(2)) value = readAnyValue(reader, end);
    else if (tag === numberTag(3)) keyIndex = reader.uint32();
    else reader.skip(tag, end);
  }
  reader.closeAt(end);
  return { key, keyIndex, value };
}

/** Decodes one `KeyValueAndUnit` message, which ends at byte offset `end`. The unit is dropped. */
export function readKeyValueAndUnit(reader: WireReader, end: number): OtlpAttribute {
  let keyIndex = 0;
  let value: OtlpAttributeValue;
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === numberTag(1)) keyIndex = reader.uint32();
    else if (tag === bytesTag(2)) value = readAnyValue(reader, end);
    else reader.skip(tag, end);
  }
  reader.closeAt(end);
  return { key: "", keyIndex, value };
}

/**
 * Decodes an `AnyValue` that holds a string or an integer, either directly or as the only element
 * of a list. Returns `undefined` for all other values.
 */
function readAnyValue(reader: WireReader, limit: number): OtlpAttributeValue {
  const end = reader.nestedEnd(limit);
  let value: OtlpAttributeValue;
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === bytesTag(5)) value = readOnlyElement(reader, reader.nestedEnd(end));
    else value = readScalar(reader, tag, end);
  }
  reader.closeAt(end);
  return value;
}

/**
 * Returns the element of a single-element list. Returns `undefined` if the list has any other
 * length, or if the element is not a string or an integer.
 */
function readOnlyElement(reader: WireReader, end: number): OtlpAttributeValue {
  let count = 0;
  let value: OtlpAttributeValue;
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag !== bytesTag(1)) {
      reader.skip(tag, end);
      continue;
    }
    count++;
    const elementEnd = reader.nestedEnd(end);
    value = undefined;
    while (reader.position < elementEnd) value = readScalar(reader, reader.uint32(), elementEnd);
    reader.closeAt(elementEnd);
  }
  reader.closeAt(end);
  return count === 1 ? value : undefined;
}

function readScalar(reader: WireReader, tag: number, limit: number): OtlpAttributeValue {
  switch (tag) {
    case bytesTag(1):
      return readText(reader, limit);
    case numberTag(3):
      return String(reader.int64());
    case numberTag(8):
      return reader.uint32();
    default:
      reader.skip(tag, limit);
      return undefined;
  }
}

/** Decodes the string at the current position, which must end at or before `limit`. */
export function readText(reader: WireReader, limit: number): string {
  const end = reader.nestedEnd(limit);
  const text = decoder.decode(reader.bytes.subarray(reader.position, end));
  reader.position = end;
  return text;
}
