import { bytesTag, numberTag, type WireReader } from "@hearth/columns/protobuf";
import { ZERO, type DictionaryBuilder, type Uint64Parts } from "../export/dictionary-builder.ts";
import type { OtlpAttribute, OtlpAttributeValue } from "../export/otlp-export.ts";

const NO_BYTES = new Uint8Array(0);

/**
 * Decodes the `ProfilesDictionary` message that ends at `end` into `tables`. The field numbers in
 * this file are those of OpenTelemetry's `profiles.proto` and `common.proto`.
 */
export function readDictionary(reader: WireReader, end: number, tables: DictionaryBuilder): void {
  while (reader.position < end) {
    const tag = reader.uint32();
    const field = tag >>> 3;
    if (tag !== bytesTag(field) || field < 1 || field > 7) {
      reader.skip(tag, end);
      continue;
    }
    reader.countEntry();
    readEntry(reader, field, reader.nestedEnd(end), tables);
  }
  reader.closeAt(end);
}

function readEntry(reader: WireReader, field: number, end: number, tables: DictionaryBuilder): void {
  switch (field) {
    case 1:
      return readMapping(reader, end, tables);
    case 2:
      return readLocation(reader, end, tables);
    case 3:
      return readFunction(reader, end, tables);
    case 4:
      return readLink(reader, end, tables);
    case 5:
      tables.strings.add(reader.bytes, reader.position, end);
      reader.position = end;
      return undefined;
    case 6:
      tables.attributes.push(readKeyValueAndUnit(reader, end));
      return undefined;
    default:
      return readStack(reader, end, tables);
  }
}

function readMapping(reader: WireReader, end: number, { mappings }: DictionaryBuilder): void {
  let start = ZERO;
  let limit = ZERO;
  let offset = ZERO;
  let filename = 0;
  const add = (index: number): void => mappings.addAttribute(index);
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === numberTag(1)) start = readUint64Parts(reader);
    else if (tag === numberTag(2)) limit = readUint64Parts(reader);
    else if (tag === numberTag(3)) offset = readUint64Parts(reader);
    else if (tag === numberTag(4)) filename = reader.uint32();
    else readIndexes(reader, tag, 5, end, add);
  }
  reader.closeAt(end);
  mappings.add({ start, limit, offset, filename });
}

function readUint64Parts(reader: WireReader): Uint64Parts {
  reader.varint();
  return { low: reader.low, high: reader.high };
}

function readLocation(reader: WireReader, end: number, { locations }: DictionaryBuilder): void {
  let mapping = 0;
  let addressLow = 0;
  let addressHigh = 0;
  while (reader.position < end) {
    const tag = reader.uint32();
    switch (tag) {
      case numberTag(1):
        mapping = reader.uint32();
        break;
      case numberTag(2):
        reader.varint();
        addressLow = reader.low;
        addressHigh = reader.high;
        break;
      case bytesTag(3):
        readLine(reader, reader.nestedEnd(end), locations);
        break;
      default:
        reader.skip(tag, end);
    }
  }
  reader.closeAt(end);
  locations.add(mapping, addressLow, addressHigh);
}

function readLine(reader: WireReader, end: number, locations: DictionaryBuilder["locations"]): void {
  reader.countEntry();
  let functionIndex = 0;
  let line = 0;
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === numberTag(1)) functionIndex = reader.uint32();
    else if (tag === numberTag(2)) line = reader.int32();
    else reader.skip(tag, end);
  }
  reader.closeAt(end);
  locations.addLine(functionIndex, line);
}

function readFunction(reader: WireReader, end: number, { functions }: DictionaryBuilder): void {
  let name = 0;
  let systemName = 0;
  let filename = 0;
  let startLine = 0;
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === numberTag(1)) name = reader.uint32();
    else if (tag === numberTag(2)) systemName = reader.uint32();
    else if (tag === numberTag(3)) filename = reader.uint32();
    else if (tag === numberTag(4)) startLine = reader.int32();
    else reader.skip(tag, end);
  }
  reader.closeAt(end);
  functions.add(name, systemName, filename, startLine);
}

function readLink(reader: WireReader, end: number, { links }: DictionaryBuilder): void {
  let traceId: Uint8Array = NO_BYTES;
  let spanId: Uint8Array = NO_BYTES;
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === bytesTag(1)) traceId = readBytes(reader, end);
    else if (tag === bytesTag(2)) spanId = readBytes(reader, end);
    else reader.skip(tag, end);
  }
  reader.closeAt(end);
  links.push({ traceId, spanId });
}

function readBytes(reader: WireReader, limit: number): Uint8Array {
  const end = reader.nestedEnd(limit);
  const bytes = reader.bytes.subarray(reader.position, end);
  reader.position = end;
  return bytes;
}

function readStack(reader: WireReader, end: number, { stacks }: DictionaryBuilder): void {
  const add = (index: number): void => stacks.addLocation(index);
  while (reader.position < end) readIndexes(reader, reader.uint32(), 1, end, add);
  reader.closeAt(end);
  stacks.add();
}

/**
 * If `tag` has the field number `field`, reads the field's indexes (packed or unpacked) and passes
 * each to `add`. Otherwise, skips the field.
 */
function readIndexes(
  reader: WireReader,
  tag: number,
  field: number,
  limit: number,
  add: (index: number) => void,
): void {
  if (tag === numberTag(field)) {
    reader.countListed();
    return add(reader.uint32());
  }
  if (tag !== bytesTag(field)) return reader.skip(tag, limit);
  const end = reader.nestedEnd(limit);
  while (reader.position < end) {
    reader.countListed();
    add(reader.uint32());
  }
  return reader.closeAt(end);
}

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
function readKeyValueAndUnit(reader: WireReader, end: number): OtlpAttribute {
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
      // The value is a string, given as an index into the string table.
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
