/*
 * Events refer to stacks, methods and strings by ID, and checkpoint events define those IDs. We
 * only note where each constant is stored, and decode it when a sample needs it. As a result,
 * environment variables, system properties and command lines are never decoded.
 */
import { grown } from "@hearth/columns";
import { PairInterner } from "@hearth/symbols";
import { MAX_TABLE_ENTRIES, tooMany } from "../../parsed/format-error.ts";
import { ChunkReader, StringTag } from "./chunk-reader.ts";
import { HEADER_BYTES, type Chunk } from "./chunks.ts";
import type { CorruptionLog } from "./corruption-log.ts";
import { Encoding, type JfrType } from "./metadata.ts";
import { skipValue, Struct } from "./struct.ts";

/** The event type ID of a checkpoint. */
const CHECKPOINT = 1;
/** A pool's stated size may be wrong, so we reserve room for at most this many constants. */
const MAX_PRESIZED = 1 << 16;
/** The types whose constants we need. JDK 9 and 10 declare them in another package. */
const NEEDED_TYPES =
  /^(?:java\.lang\.(?:String|Class)|(?:jdk|com\.oracle\.jfr)\.types\.(?:StackTrace|Method|Symbol|ThreadState))$/;
/**
 * These types only supply labels. A chunk may have millions of virtual threads, so we ignore the
 * constants beyond the limit instead of rejecting the recording.
 */
const LABEL_TYPES = /^(?:java\.lang\.Thread|jdk\.types\.OldObject)$/;
/** The longest legitimate chain of references is class > symbol > string. */
const MAX_TEXT_DEPTH = 3;

/** Decodes the value at the reader's position. */
type Decode<T> = (reader: ChunkReader) => T;
/** Returns the value of a field in one row (an event or constant) of a `Struct` buffer. */
export type Getter<T> = (row: number) => T;

/** Chooses how a getter represents text, for example as a JavaScript string (`AS_STRING`). */
export interface TextForm<T> {
  readonly empty: T;
  /** Decodes the string at the reader's position. */
  readonly decode: Decode<T>;
}

export const AS_STRING: TextForm<string> = {
  empty: "",
  decode: (reader) => reader.stringAt(reader.position),
};

/** The locations of all constants of one type. */
interface Pool {
  readonly type: JfrType;
  /** Whether the type is one of `LABEL_TYPES`, whose excess constants are ignored. */
  readonly isOptional: boolean;
  readonly ids: PairInterner;
  offsets: Uint32Array;
}

/** The constants of one chunk. */
export class ConstantPools {
  readonly #chunk: Chunk;
  readonly #types: ReadonlyMap<number, JfrType>;
  readonly #pools = new Map<string, Pool>();
  #constantCount = 0;

  /** Records where each constant is stored. The rest of a corrupt checkpoint is skipped. */
  constructor(chunk: Chunk, types: ReadonlyMap<number, JfrType>, corruption: CorruptionLog) {
    this.#chunk = chunk;
    this.#types = types;
    const reader = new ChunkReader(chunk);
    let remainingBytes = chunk.bytes.length;
    for (let offset = chunk.lastCheckpointOffset; offset >= HEADER_BYTES;) {
      const end = reader.openEvent(offset);
      remainingBytes -= end - offset;
      if (reader.long() !== CHECKPOINT || remainingBytes < 0) throw reader.corrupt("expected a checkpoint");
      reader.skipIntegers(2, 8); // start time and duration
      const delta = reader.long();
      reader.position++; // the kind of checkpoint
      corruption.tryRead(() => this.#index(reader, end));
      offset = delta === 0 ? 0 : offset + delta;
    }
  }

  /**
   * Returns a getter for a field that holds a string or struct, whether inline or as a constant.
   * Each constant is decoded only once.
   *
   * @param missing - the result if the field or the constant does not exist.
   * @param decoderOf - creates the decoder for the field's type.
   */
  getter<T>(struct: Struct, name: string, missing: T, decoderOf: (type: JfrType) => Decode<T>): Getter<T> {
    const column = struct.column(name);
    const field = struct.fields[column];
    if (field === undefined || field.isArray || field.type.widthBytes > 0) return () => missing;
    const decode = decoderOf(field.type);
    if (field.isConstant) {
      const lookUp = this.lookup(field.type, missing, decode);
      return (row) => lookUp(struct.low[row + column]!, struct.high[row + column]!);
    }
    const reader = new ChunkReader(this.#chunk);
    return (row) => {
      reader.position = struct.low[row + column]!;
      return decode(reader);
    };
  }

  /**
   * Returns a getter for the text of a string, symbol, class or thread state. Every constant along
   * the way is cached, so a long string is decoded once even if many constants refer to it.
   */
  textGetter<T>(struct: Struct, name: string, form: TextForm<T>, depth = 0): Getter<T> {
    return this.getter(struct, name, form.empty, (type) => this.textDecoder(type, form, depth));
  }

  textDecoder<T>(type: JfrType, form: TextForm<T>, depth = 0): Decode<T> {
    if (type.encoding === Encoding.string) return this.#stringDecoder(type, form);
    if (depth === MAX_TEXT_DEPTH) return () => form.empty;
    const struct = new Struct(type);
    const name = type.fields.length === 1 ? type.fields[0]!.name : "name";
    const text = this.textGetter(struct, name, form, depth + 1);
    return (reader) => {
      struct.read(reader);
      return text(0);
    };
  }

  /** Returns a function that decodes and caches the constant with a given 64-bit ID. */
  lookup<T>(type: JfrType, missing: T, decode: Decode<T>): (low: number, high: number) => T {
    const pool = this.#pools.get(type.name);
    if (pool?.type !== type) return () => missing;
    const reader = new ChunkReader(this.#chunk);
    const values = new Map<number, T>();
    return (low, high) => {
      const index = pool.ids.find(high >>> 0, low >>> 0);
      if (index < 0) return missing;
      let value = values.get(index);
      if (value === undefined) {
        reader.position = pool.offsets[index]!;
        values.set(index, (value = decode(reader)));
      }
      return value;
    };
  }

  #stringDecoder<T>(type: JfrType, { empty, decode }: TextForm<T>): Decode<T> {
    const lookUp = this.lookup(type, empty, decode);
    return (reader) => {
      if (reader.bytes[reader.position] !== StringTag.constant) return decode(reader);
      reader.skipString();
      return lookUp(reader.low, reader.high);
    };
  }

  #index(reader: ChunkReader, end: number): void {
    for (let poolCount = reader.count(); poolCount > 0; poolCount--) {
      const type = this.#types.get(reader.long());
      const count = reader.count();
      reader.checkEnd(end);
      if (count === 0) continue;
      if (type === undefined) throw reader.corrupt("a constant pool has an undeclared type");
      const pool = this.#poolOf(type, count);
      for (let index = 0; index < count; index++) {
        reader.integer(8);
        const { low, high, position } = reader;
        skipValue(reader, type);
        reader.checkEnd(end);
        if (pool === undefined || (pool.isOptional && pool.ids.count >= MAX_TABLE_ENTRIES)) continue;
        if (!pool.isOptional && ++this.#constantCount > MAX_TABLE_ENTRIES)
          throw tooMany("constants in one chunk");
        const entry = pool.ids.intern(high >>> 0, low >>> 0);
        if (entry === pool.offsets.length) pool.offsets = grown(pool.offsets, entry + 1);
        pool.offsets[entry] ||= position;
      }
    }
  }

  #poolOf(type: JfrType, count: number): Pool | undefined {
    if (!this.#pools.has(type.name) && (NEEDED_TYPES.test(type.name) || LABEL_TYPES.test(type.name)))
      this.#pools.set(type.name, {
        type,
        isOptional: LABEL_TYPES.test(type.name),
        ids: new PairInterner(Math.min(count, MAX_PRESIZED)),
        offsets: new Uint32Array(0),
      });
    const pool = this.#pools.get(type.name);
    return pool?.type === type ? pool : undefined;
  }
}
