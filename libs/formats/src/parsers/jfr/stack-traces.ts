import { grown } from "@hearth/columns";
import { ROOT, type ParsedCallTree } from "../../parsed/parsed-call-tree.ts";
import { MAX_TABLE_ENTRIES, tooMany } from "../../parsed/format-error.ts";
import type { ChunkReader } from "./chunk-reader.ts";
import type { JfrType } from "./metadata.ts";
import { methodDecoder, type MethodContext } from "./method-names.ts";
import { RecentIds } from "./recent-ids.ts";
import { Struct } from "./struct.ts";

/**
 * The root of the stacks that have lost their outermost frames to the profiler's depth limit.
 * Without it, functions from the middle of those stacks would look like entry points.
 */
export const TRUNCATED_FRAME = "[truncated]";

const NO_NAME = 0;
const NO_FRAME = 0;
/** A rough average, used only to size a cache. */
const BYTES_PER_DISTINCT_FRAME = 200;

export interface StackContext extends MethodContext {
  readonly chunkBytes: number;
  /** Called for each distinct stack that the profiler has cut off. */
  readonly onTruncated: () => void;
}

/** Returns a function that adds the stack trace at the reader's position to the call tree. */
export function stackDecoder(type: JfrType, context: StackContext): (reader: ChunkReader) => number {
  const framesAt = type.fields.findIndex(({ name }) => name === "frames");
  const field = type.fields[framesAt];
  if (field === undefined || !field.isArray || field.isConstant || field.type.fields.length === 0)
    return () => ROOT;
  // The fields that come before the list of frames.
  const head = new Struct({ ...type, fields: type.fields.slice(0, framesAt) });
  const frames = new FrameReader(field.type, context);
  const truncatedColumn = head.column("truncated");
  const { tree, onTruncated } = context;
  return (reader) => {
    head.read(reader);
    if (head.low[truncatedColumn] === 0) return frames.readStack(reader, ROOT);
    onTruncated();
    return frames.readStack(reader, tree.child(ROOT, tree.frame(tree.strings.internString(TRUNCATED_FRAME))));
  };
}

/** Reads lists of frames, and adds them to the call tree. */
class FrameReader {
  readonly #tree: ParsedCallTree;
  readonly #frame: Struct;
  readonly #hasOnlyIntegers: boolean;
  /** A column is the index of a field within a frame. */
  readonly #methodColumn: number;
  readonly #lineColumn: number;
  /** Maps the two halves of a method's ID and a line number to a frame of the call tree. */
  readonly #known: RecentIds;
  /** The fields of all frames in the current stack, one frame after another. */
  #lows = new Int32Array(0);
  #highs = new Int32Array(0);

  constructor(type: JfrType, context: StackContext) {
    const { pools, tree, chunkBytes } = context;
    const frame = new Struct(type);
    const nameOf = pools.getter(frame, "method", NO_NAME, (method) => methodDecoder(method, context));
    this.#tree = tree;
    this.#frame = frame;
    this.#hasOnlyIntegers = type.hasOnlyIntegers;
    this.#methodColumn = frame.column("method");
    this.#lineColumn = frame.column("lineNumber");
    this.#known = new RecentIds(chunkBytes / BYTES_PER_DISTINCT_FRAME, (low, high, line) => {
      frame.low[this.#methodColumn] = low;
      frame.high[this.#methodColumn] = high;
      const name = nameOf(0);
      return name === NO_NAME ? NO_FRAME : tree.frame(name, 0, line >>> 0);
    });
  }

  /** Returns the node for the list of frames at the reader's position, below `root`. */
  readStack(reader: ChunkReader, root: number): number {
    const width = this.#frame.fields.length;
    const valueCount = reader.count() * width;
    if (valueCount > MAX_TABLE_ENTRIES) throw tooMany("frame fields in one stack");
    this.#readFields(reader, valueCount);
    const lows = this.#lows;
    const highs = this.#highs;
    const method = this.#methodColumn;
    const line = this.#lineColumn;
    let node = root;
    // The recording lists the leaf first.
    for (let at = valueCount - width; at >= 0; at -= width) {
      const frame = this.#known.get(
        lows[at + method]!,
        highs[at + method]!,
        line < width ? lows[at + line]! : 0,
      );
      if (frame !== NO_FRAME) node = this.#tree.child(node, frame);
    }
    return node;
  }

  #readFields(reader: ChunkReader, valueCount: number): void {
    if (valueCount >= this.#lows.length) {
      this.#lows = grown(this.#lows, valueCount + 1);
      this.#highs = grown(this.#highs, valueCount + 1);
    }
    if (this.#hasOnlyIntegers && reader.isCompressed)
      return reader.compressedIntegers(0, valueCount, this.#lows, this.#highs);
    const frame = this.#frame;
    for (let at = 0; at < valueCount; at += frame.fields.length) {
      frame.read(reader);
      this.#lows.set(frame.low, at);
      this.#highs.set(frame.high, at);
    }
  }
}
