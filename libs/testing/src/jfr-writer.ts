/** Writes small JFR files, including variants that none of our available profilers produces. */

/** A field value. Structs and arrays are both written as lists. */
export type Value = number | bigint | string | Uint8Array | readonly Value[];

export interface ChunkSketch {
  /**
   * Types to add or replace. A field is written as `name:type`, followed by `*` if it refers to a
   * constant pool, or by `[]` if it is an array.
   */
  readonly types?: Record<string, string>;
  /** Constant pools to add or replace, as lists of (ID, value). */
  readonly pools?: Record<string, readonly (readonly [number | bigint, Value])[]>;
  readonly events: readonly (readonly [type: string, ...fields: Value[]])[];
  readonly isCompressed?: boolean;
  readonly startUnixNanos?: bigint;
  readonly ticksPerSecond?: number;
}

export const CHUNK_NANOS = 8e9;
export const ThreadState = { default: 1, runnable: 2, sleeping: 3 } as const;
export const STACK_FIELD = "stackTrace:jdk.types.StackTrace*";

const WIDTHS: Record<string, number> = { boolean: 1, float: 4, short: 2, int: 4, long: 8 };
const TYPES: Record<string, string> = {
  ...Object.fromEntries(Object.keys(WIDTHS).map((name) => [name, ""])),
  "java.lang.String": "",
  "jdk.types.Symbol": "string:java.lang.String",
  "java.lang.Class": "name:jdk.types.Symbol* modifiers:int",
  "jdk.types.Method": "type:java.lang.Class* name:jdk.types.Symbol*",
  "jdk.types.StackFrame": "method:jdk.types.Method* lineNumber:int",
  "jdk.types.StackTrace": "truncated:boolean frames:jdk.types.StackFrame[]",
  "jdk.types.ThreadState": "name:java.lang.String",
  "jdk.ActiveSetting": "id:long name:java.lang.String value:java.lang.String",
  "jdk.ExecutionSample": `startTime:long ${STACK_FIELD} state:jdk.types.ThreadState*`,
  "profiler.WallClockSample": `startTime:long ${STACK_FIELD} state:jdk.types.ThreadState* samples:int`,
  "jdk.ThreadPark": `startTime:long ${STACK_FIELD} duration:long`,
};

export const EXECUTION_SAMPLE_ID = 2 + Object.keys(TYPES).indexOf("jdk.ExecutionSample");

/** Builds a constant pool in which the values have the IDs 1, 2, 3 and so on. */
export function constantPool(...values: Value[]): [number, Value][] {
  return values.map((value, index) => [index + 1, value]);
}

const [MAIN, WORK] = [
  [1, 10],
  [2, 20],
];

/** Stack 1 is `App.main`, and stack 2 is `App.main;App.work`. */
const POOLS = {
  "jdk.types.Symbol": constantPool(["App"], ["main"], ["work"]),
  "java.lang.Class": constantPool([1, 0]),
  "jdk.types.Method": constantPool([1, 2], [1, 3]),
  "jdk.types.StackTrace": constantPool([0, [MAIN]], [0, [WORK, MAIN]]),
  "jdk.types.ThreadState": constantPool(["STATE_DEFAULT"], ["STATE_RUNNABLE"], ["STATE_SLEEPING"]),
};

export function writeJfr(...chunks: ChunkSketch[]): Buffer {
  return Buffer.concat(chunks.map((sketch) => new ChunkWriter(sketch).write()));
}

class ChunkWriter {
  readonly #sketch: ChunkSketch;
  readonly #types: Record<string, string>;
  readonly #strings: string[] = [];

  constructor(sketch: ChunkSketch) {
    this.#sketch = sketch;
    this.#types = { ...TYPES, ...sketch.types };
  }

  write(): Buffer {
    const { events, isCompressed = true, startUnixNanos = 10n ** 18n, ticksPerSecond = 1e9 } = this.#sketch;
    const body = events.flatMap(([type, ...fields]) =>
      this.#event(this.#id(type), this.#value(type, fields)),
    );
    const [checkpoint, metadata] = [this.#checkpoint(), this.#metadata()];
    const metadataOffset = 68 + body.length + checkpoint.length;
    const offsets = [metadataOffset + metadata.length, 68 + body.length, metadataOffset];
    const header = [...offsets, startUnixNanos, CHUNK_NANOS, 0, ticksPerSecond].flatMap((each) =>
      fixed(each, 8),
    );
    const magic = [...Buffer.from("FLR\0"), 0, 2, 0, 1];
    return Buffer.from([magic, header, fixed(Number(isCompressed), 4), body, checkpoint, metadata].flat());
  }

  #checkpoint(): number[] {
    const pools = Object.entries({ ...POOLS, ...this.#sketch.pools }).map(([type, constants]) => [
      ...this.#integer(this.#id(type), 8),
      ...this.#list(constants.map(([id, value]) => [...this.#integer(id, 8), ...this.#value(type, value)])),
    ]);
    return this.#event(1, [...this.#threeZeros(), 0, ...this.#list(pools)]);
  }

  #metadata(): number[] {
    const classes = Object.keys(this.#types).map((name) => {
      const fields = this.#fields(name).map(([field, type, mark]) => {
        const flags = { constantPool: mark === "*", dimension: Number(mark === "[]") };
        return this.#element("field", { name: field, class: this.#id(type), ...flags }, []);
      });
      return this.#element("class", { name, id: this.#id(name) }, fields);
    });
    const root = this.#element("root", {}, [this.#element("metadata", {}, classes)]);
    const strings = this.#list(this.#strings.map((text) => this.#value("", text)));
    return this.#event(0, [...this.#threeZeros(), ...strings, ...root]);
  }

  #element(name: string, attributes: object, children: number[][]): number[] {
    const text = (value: unknown): number[] => this.#integer(this.#strings.push(String(value)) - 1, 4);
    const pairs = Object.entries(attributes).map((pair) => pair.flatMap(text));
    return [...text(name), ...this.#list(pairs), ...this.#list(children)];
  }

  #value(type: string, value: Value): number[] {
    if (value instanceof Uint8Array) return [...value];
    if (typeof value === "string") return [3, ...this.#list([...Buffer.from(value)].map((byte) => [byte]))];
    if (typeof value !== "object") return this.#integer(value, WIDTHS[type]!);
    return this.#fields(type).flatMap(([, fieldType, mark], index) =>
      mark === "[]"
        ? this.#list((value[index] as Value[]).map((element) => this.#value(fieldType, element)))
        : this.#value(mark === "*" ? "long" : fieldType, value[index]!),
    );
  }

  #fields(type: string): [name: string, type: string, mark: string][] {
    const matches = (this.#types[type] ?? "").matchAll(/(\w+):([\w.]+)(\S*)/g);
    return Array.from(matches, ([, name = "", fieldType = "", mark = ""]) => [name, fieldType, mark]);
  }

  #id(type: string): number {
    return type in this.#types ? 2 + Object.keys(this.#types).indexOf(type) : 999;
  }

  #event(id: number, fields: number[]): number[] {
    const content = [...this.#integer(id, 8), ...fields];
    const size = content.length + 4;
    const padded = [0, 7, 14].map((shift) => ((size >> shift) & 0x7f) | 0x80).concat(size >> 21);
    return [...(this.#sketch.isCompressed === false ? fixed(size, 4) : padded), ...content];
  }

  #threeZeros(): number[] {
    return [0, 0, 0].flatMap((zero) => this.#integer(zero, 8));
  }

  #list(elements: number[][]): number[] {
    return [...this.#integer(elements.length, 4), ...elements.flat()];
  }

  #integer(value: number | bigint, widthBytes: number): number[] {
    if (this.#sketch.isCompressed === false) return fixed(value, widthBytes);
    const bytes: number[] = [];
    let rest = BigInt.asUintN(64, BigInt(value));
    for (; rest >= 0x80n && bytes.length < 8; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
    return [...bytes, Number(rest)];
  }
}

function fixed(value: number | bigint, widthBytes: number): number[] {
  return Array.from({ length: widthBytes }, (_, at) =>
    Number((BigInt(value) >> BigInt(8 * (widthBytes - 1 - at))) & 0xffn),
  );
}
