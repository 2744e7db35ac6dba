import type { DictionaryBuilder, Uint64Parts } from "../export/dictionary-builder.ts";
import type { OtlpAttribute, OtlpAttributeValue, OtlpLimits } from "../export/otlp-export.ts";
import {
  fieldOf,
  idOf,
  indexOf,
  int32Of,
  integerOf,
  listOf,
  malformedJson,
  objectOf,
  textOf,
  type JsonObject,
} from "./json-values.ts";

const TRACE_ID_BYTES = 16;
const SPAN_ID_BYTES = 8;

/** Decodes a `ProfilesDictionary` into `tables`. */
export function readJsonDictionary(
  dictionary: JsonObject,
  tables: DictionaryBuilder,
  counter: EntryCounter,
): void {
  new JsonDictionaryReader(tables, counter).read(dictionary);
}

class JsonDictionaryReader {
  readonly #tables: DictionaryBuilder;
  readonly #counter: EntryCounter;
  readonly #encoder = new TextEncoder();

  constructor(tables: DictionaryBuilder, counter: EntryCounter) {
    this.#tables = tables;
    this.#counter = counter;
  }

  read(dictionary: JsonObject): void {
    const entries = (...names: readonly [string, ...string[]]): readonly unknown[] =>
      listOf(fieldOf(dictionary, ...names), names[0]);
    for (const text of entries("stringTable", "string_table")) this.#readString(text);
    for (const entry of entries("mappingTable", "mapping_table")) this.#readMapping(this.#entry(entry));
    for (const entry of entries("locationTable", "location_table")) this.#readLocation(this.#entry(entry));
    for (const entry of entries("functionTable", "function_table")) this.#readFunction(this.#entry(entry));
    for (const entry of entries("linkTable", "link_table")) this.#readLink(this.#entry(entry));
    for (const entry of entries("attributeTable", "attribute_table")) {
      this.#tables.attributes.push(readJsonAttribute(this.#entry(entry)));
    }
    for (const entry of entries("stackTable", "stack_table")) this.#readStack(this.#entry(entry));
  }

  #entry(value: unknown): JsonObject {
    this.#counter.countEntry();
    return objectOf(value, "dictionary");
  }

  #readString(text: unknown): void {
    this.#counter.countEntry();
    const bytes = this.#encoder.encode(textOf(text, "stringTable"));
    this.#tables.strings.add(bytes, 0, bytes.length);
  }

  #readMapping(mapping: JsonObject): void {
    this.#readIndexes(mapping, ["attributeIndices", "attribute_indices"], (index) =>
      this.#tables.mappings.addAttribute(index),
    );
    this.#tables.mappings.add({
      start: uint64PartsOf(fieldOf(mapping, "memoryStart", "memory_start"), "memoryStart"),
      limit: uint64PartsOf(fieldOf(mapping, "memoryLimit", "memory_limit"), "memoryLimit"),
      offset: uint64PartsOf(fieldOf(mapping, "fileOffset", "file_offset"), "fileOffset"),
      filename: indexOf(fieldOf(mapping, "filenameStrindex", "filename_strindex"), "filenameStrindex"),
    });
  }

  #readLocation(location: JsonObject): void {
    for (const entry of listOf(fieldOf(location, "lines", "line"), "lines")) {
      const line = this.#entry(entry);
      this.#tables.locations.addLine(
        indexOf(fieldOf(line, "functionIndex", "function_index"), "functionIndex"),
        int32Of(fieldOf(line, "line"), "line"),
      );
    }
    const mapping = indexOf(fieldOf(location, "mappingIndex", "mapping_index"), "mappingIndex");
    const address = uint64PartsOf(fieldOf(location, "address"), "address");
    this.#tables.locations.add(mapping, address.low, address.high);
  }

  #readFunction(entry: JsonObject): void {
    this.#tables.functions.add(
      indexOf(fieldOf(entry, "nameStrindex", "name_strindex"), "nameStrindex"),
      indexOf(fieldOf(entry, "systemNameStrindex", "system_name_strindex"), "systemNameStrindex"),
      indexOf(fieldOf(entry, "filenameStrindex", "filename_strindex"), "filenameStrindex"),
      int32Of(fieldOf(entry, "startLine", "start_line"), "startLine"),
    );
  }

  #readLink(link: JsonObject): void {
    this.#tables.links.push({
      traceId: idOf(fieldOf(link, "traceId", "trace_id"), "traceId", TRACE_ID_BYTES),
      spanId: idOf(fieldOf(link, "spanId", "span_id"), "spanId", SPAN_ID_BYTES),
    });
  }

  #readStack(stack: JsonObject): void {
    this.#readIndexes(stack, ["locationIndices", "location_indices"], (index) =>
      this.#tables.stacks.addLocation(index),
    );
    this.#tables.stacks.add();
  }

  #readIndexes(object: JsonObject, names: readonly [string, string], add: (index: number) => void): void {
    for (const index of listOf(fieldOf(object, ...names), names[0])) {
      this.#counter.countListed();
      add(indexOf(index, names[0]));
    }
  }
}

function uint64PartsOf(value: unknown, name: string): Uint64Parts {
  const number = BigInt.asUintN(64, integerOf(value, name));
  return { low: Number(number & 0xff_ff_ff_ffn), high: Number(number >> 32n) };
}

/** Decodes a `KeyValue` or `KeyValueAndUnit`. The unit is dropped. */
export function readJsonAttribute(attribute: JsonObject): OtlpAttribute {
  return {
    key: textOf(fieldOf(attribute, "key"), "key"),
    keyIndex: indexOf(fieldOf(attribute, "keyStrindex", "key_strindex"), "keyStrindex"),
    value: readAnyValue(objectOf(fieldOf(attribute, "value"), "value")),
  };
}

/**
 * Decodes an `AnyValue` that holds a string or an integer, either directly or as the only element
 * of a list. Returns `undefined` for all other values.
 */
function readAnyValue(value: JsonObject): OtlpAttributeValue {
  const list = fieldOf(value, "arrayValue", "array_value");
  if (list === undefined) return readScalar(value);
  const elements = listOf(fieldOf(objectOf(list, "arrayValue"), "values"), "arrayValue.values");
  return elements.length === 1 ? readScalar(objectOf(elements[0], "arrayValue.values")) : undefined;
}

function readScalar(value: JsonObject): OtlpAttributeValue {
  const text = fieldOf(value, "stringValue", "string_value");
  if (text !== undefined) return textOf(text, "stringValue");
  const integer = fieldOf(value, "intValue", "int_value");
  if (integer !== undefined) return String(integerOf(integer, "intValue"));
  const index = fieldOf(value, "stringValueStrindex", "string_value_strindex");
  return index === undefined ? undefined : indexOf(index, "stringValueStrindex");
}

/** Enforces size limits while an export is being decoded. */
export class EntryCounter {
  readonly #limits: OtlpLimits;
  #entryCount = 0;
  #listedCount = 0;

  constructor(limits: OtlpLimits) {
    this.#limits = limits;
  }

  /** Counts one table entry, profile or sample, and throws if the export has too many. */
  countEntry(): void {
    if (++this.#entryCount > this.#limits.maxEntryCount) throw malformedJson("it has too many entries");
  }

  /**
   * Counts one element of an index list, such as a location in a stack. Throws if the export has
   * too many such elements in total.
   */
  countListed(): void {
    if (++this.#listedCount > this.#limits.maxListedCount) throw malformedJson("its lists are too long");
  }
}
