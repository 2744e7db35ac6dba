/*
 * Every chunk describes its own types in a metadata event: a string table followed by a tree of
 * elements (root > metadata > class > field > annotation). Type IDs and field layouts differ
 * between profilers and versions, so the rest of the parser finds everything by name.
 */
import type { ChunkReader } from "./chunk-reader.ts";

export const Encoding = { integer: 0, fixed: 1, string: 2, struct: 3 } as const;
type Encoding = (typeof Encoding)[keyof typeof Encoding];

export interface JfrType {
  readonly id: number;
  readonly name: string;
  readonly encoding: Encoding;
  /** The uncompressed size of a primitive value, or 0 for strings and structs. */
  readonly widthBytes: number;
  readonly fields: Field[];
  /** Whether this is a struct whose fields are all single integers or constant IDs. */
  hasOnlyIntegers: boolean;
}

export interface Field {
  readonly name: string;
  readonly type: JfrType;
  /** Whether the field holds the ID of a value in the constant pool, rather than the value. */
  readonly isConstant: boolean;
  readonly isArray: boolean;
  /** The unit of a duration, such as `TICKS` or `MILLISECONDS`. */
  readonly timespanUnit: string | undefined;
}

const PRIMITIVES = new Map<string, readonly [Encoding, widthBytes: number]>([
  ["boolean", [Encoding.fixed, 1]],
  ["byte", [Encoding.fixed, 1]],
  ["float", [Encoding.fixed, 4]],
  ["double", [Encoding.fixed, 8]],
  ["char", [Encoding.integer, 2]],
  ["short", [Encoding.integer, 2]],
  ["int", [Encoding.integer, 4]],
  ["long", [Encoding.integer, 8]],
  ["java.lang.String", [Encoding.string, 0]],
]);

/** The JDK writes about 100 kB of metadata. This limit bounds the memory that the tree takes. */
const MAX_METADATA_BYTES = 4 << 20;
/**
 * The number of metadata results that are cached. One is not enough, because some agents alternate
 * between chunks from the JDK and chunks from their own profiler.
 */
const MAX_CACHED = 3;
const MAX_DEPTH = 16;
const MAX_ID_LENGTH = 20;

/** Stands in for a type that a field refers to, but that the metadata does not declare. */
const UNDECLARED: JfrType = {
  id: -1,
  name: "",
  encoding: Encoding.struct,
  widthBytes: 0,
  fields: [],
  hasOnlyIntegers: false,
};

interface Element {
  readonly name: string;
  /** Alternating keys and values, as indexes into the string table. */
  readonly attributes: readonly number[];
  readonly children: readonly Element[];
}

/** Reads the metadata of a recording's chunks. */
export class MetadataReader {
  /** Chunks from the same profiler usually have identical metadata, so we keep recent results. */
  readonly #recent: { readonly bytes: Uint8Array; readonly types: ReadonlyMap<number, JfrType> }[] = [];

  /**
   * Returns the types declared in the metadata event at `offset`, keyed by ID.
   *
   * @throws {CorruptionError} if the metadata is corrupt.
   */
  read(reader: ChunkReader, offset: number): ReadonlyMap<number, JfrType> {
    const end = reader.openEvent(offset);
    if (reader.long() !== 0 || end - offset > MAX_METADATA_BYTES) throw reader.corrupt("expected metadata");
    reader.skipIntegers(3, 8); // start time, duration and metadata ID
    const bytes = reader.bytes.subarray(reader.position, end);
    const known = this.#recent.find((entry) => areEqual(entry.bytes, bytes));
    if (known) return known.types;
    const types = typesOf(new ElementTree(reader, end));
    if (this.#recent.unshift({ bytes, types }) > MAX_CACHED) this.#recent.pop();
    return types;
  }
}

function areEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  // Compare the last 0 to 3 bytes first. V8 optimizes the function during the long loop, and would
  // have to deoptimize it on reaching code after the loop that has never run.
  const wordBytes = a.length & ~3;
  for (let at = wordBytes; at < a.length; at++) if (a[at] !== b[at]) return false;
  const viewA = new DataView(a.buffer, a.byteOffset);
  const viewB = new DataView(b.buffer, b.byteOffset);
  for (let at = 0; at < wordBytes; at += 4)
    if (viewA.getInt32(at, true) !== viewB.getInt32(at, true)) return false;
  return true;
}

function typesOf(tree: ElementTree): Map<number, JfrType> {
  const classes = named(tree.root, "metadata").flatMap((metadata) => named(metadata, "class"));
  const declared = classes.map((element): JfrType => {
    // JDK 9 and 10 used a longer package name.
    const name = (tree.attribute(element, "name") ?? "").replace(/^com\.oracle\.jdk\./, "jdk.");
    const [encoding, widthBytes] = PRIMITIVES.get(name) ?? [Encoding.struct, 0];
    return { id: tree.id(element, "id"), name, encoding, widthBytes, fields: [], hasOnlyIntegers: false };
  });
  const types = new Map(declared.map((type) => [type.id, type]));
  const typeOf = (element: Element): JfrType => types.get(tree.id(element, "class")) ?? UNDECLARED;
  for (const [index, { fields, encoding }] of declared.entries()) {
    if (encoding !== Encoding.struct) continue;
    for (const field of named(classes[index]!, "field")) {
      const timespan = field.children.find((annotation) => typeOf(annotation).name === "jdk.jfr.Timespan");
      fields.push({
        name: tree.attribute(field, "name") ?? "",
        type: typeOf(field),
        isConstant: tree.attribute(field, "constantPool") === "true",
        isArray: (tree.attribute(field, "dimension") ?? "0") !== "0",
        timespanUnit: timespan && (tree.attribute(timespan, "value") ?? "NANOSECONDS"),
      });
    }
    declared[index]!.hasOnlyIntegers = fields.length > 0 && fields.every((field) => integerWidth(field) > 0);
  }
  return types;
}

/** Returns the uncompressed size of a field that is a single integer, or 0 for any other field. */
export function integerWidth({ type, isArray, isConstant }: Field): number {
  if (isArray) return 0;
  if (isConstant) return 8;
  return type.encoding === Encoding.integer ? type.widthBytes : 0;
}

function named({ children }: Element, name: string): Element[] {
  return children.filter((child) => child.name === name);
}

/**
 * The metadata's tree of elements. Strings are decoded on demand, because most of them are
 * human-readable descriptions that we never use.
 */
class ElementTree {
  readonly root: Element;
  readonly #reader: ChunkReader;
  readonly #end: number;
  /** Each entry starts out as the string's offset, and is replaced with its text on first use. */
  readonly #strings: (number | string)[] = [];

  constructor(reader: ChunkReader, end: number) {
    this.#reader = reader;
    this.#end = end;
    for (let count = reader.count(); count > 0; count--) {
      this.#strings.push(reader.position);
      reader.skipString();
      reader.checkEnd(end);
    }
    this.root = this.#readElement(0);
  }

  attribute({ attributes }: Element, key: string): string | undefined {
    for (let at = 0; at < attributes.length; at += 2)
      if (this.#string(attributes[at]!) === key) return this.#string(attributes[at + 1]!);
    return undefined;
  }

  /** Returns an attribute that holds a type ID, or NaN if it is missing or invalid. */
  id(element: Element, key: string): number {
    return Number(this.attribute(element, key)?.slice(0, MAX_ID_LENGTH));
  }

  #readElement(depth: number): Element {
    const reader = this.#reader;
    if (depth > MAX_DEPTH) throw reader.corrupt("the metadata is nested too deeply");
    const name = this.#string(reader.int());
    const attributes: number[] = [];
    for (let count = reader.count(); count > 0 && reader.position < this.#end; count--)
      attributes.push(reader.int(), reader.int());
    const childCount = reader.count();
    reader.checkEnd(this.#end);
    const children: Element[] = [];
    while (children.length < childCount) children.push(this.#readElement(depth + 1));
    return { name, attributes, children };
  }

  #string(index: number): string {
    const entry = this.#strings[index];
    if (entry === undefined) throw this.#reader.corrupt("the metadata refers to a missing string");
    return typeof entry === "string" ? entry : (this.#strings[index] = this.#reader.stringAt(entry));
  }
}
