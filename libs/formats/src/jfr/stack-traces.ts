import { grown } from "@hearth/arena";
import { ROOT, type CallTree } from "../call-tree.ts";
import { FormatError, MAX_TABLE_ENTRIES, tooMany } from "../format-error.ts";
import type { ChunkReader } from "./chunk-reader.ts";
import { normalizeClassName } from "./class-names.ts";
import type { ConstantPools } from "./constant-pools.ts";
import type { JfrType } from "./metadata.ts";
import { RecentIds } from "./recent-ids.ts";
import { Struct } from "./struct.ts";

/** A class name is stored once but repeated in each of its methods, so we limit the total. */
const NAME_BYTES_PER_CHUNK_BYTE = 16;
const MAX_NAME_BYTES = 256 << 20;
const NO_NAME = 0;
const NO_FRAME = 0;
/** A rough average, used only to size a cache. */
const BYTES_PER_DISTINCT_FRAME = 200;

export interface StackContext {
  readonly pools: ConstantPools;
  readonly chunkBytes: number;
  readonly tree: CallTree;
  readonly keepGeneratedNames: boolean;
}

/** Returns a function that adds the stack trace at the reader's position to the call tree. */
export function stackDecoder(type: JfrType, context: StackContext): (reader: ChunkReader) => number {
  const { pools, tree } = context;
  const framesAt = type.fields.findIndex(({ name }) => name === "frames");
  const field = type.fields[framesAt];
  if (field === undefined || !field.isArray || field.isConstant || field.type.fields.length === 0)
    return () => ROOT;
  const head = new Struct({ ...type, fields: type.fields.slice(0, framesAt) });
  const frame = new Struct(field.type);
  const nameOf = pools.getter(frame, "method", NO_NAME, (method) => methodDecoder(method, context));
  const [method, line] = [frame.slot("method"), frame.slot("lineNumber")];
  const known = new RecentIds(context.chunkBytes / BYTES_PER_DISTINCT_FRAME, (_low, _high, lineNumber) => {
    const name = nameOf();
    return name === NO_NAME ? NO_FRAME : tree.frame(name, 0, lineNumber >>> 0);
  });
  let frames = new Uint32Array(0);

  return (reader) => {
    head.read(reader);
    const count = reader.count();
    if (count > MAX_TABLE_ENTRIES) throw tooMany("frames in one stack");
    frames = grown(frames, count);
    const { low, high } = frame;
    let depth = 0;
    for (let index = 0; index < count; index++) {
      frame.read(reader);
      const id = known.get(low[method]!, high[method]!, low[line]!);
      if (id !== NO_FRAME) frames[depth++] = id;
    }
    // The recording lists the leaf first.
    let node = ROOT;
    while (depth > 0) node = tree.child(node, frames[--depth]!);
    return node;
  };
}

/** Returns a function that interns the full name of the method at the reader's position. */
function methodDecoder(type: JfrType, context: StackContext): (reader: ChunkReader) => number {
  const { pools, tree, keepGeneratedNames } = context;
  const method = new Struct(type);
  const className = pools.textGetter(method, "type");
  const methodName = pools.textGetter(method, "name");
  const normalize = keepGeneratedNames ? (name: string): string => name : normalizeClassName;
  const encoder = new TextEncoder();
  let bytes = new Uint8Array(0);
  let totalLength = 0;

  return (reader) => {
    method.read(reader);
    const [owner, member] = [className(), methodName()];
    totalLength += owner.length + member.length;
    if (totalLength > NAME_BYTES_PER_CHUNK_BYTE * reader.bytes.length || tree.strings.sizeBytes > MAX_NAME_BYTES)
      throw namesTooLarge();
    // If a library has no symbols, async-profiler records its path as the method name.
    const name = `${normalize(owner)}.${normalize(member)}`;
    bytes = grown(bytes, 3 * name.length);
    return tree.strings.intern(bytes, 0, encoder.encodeInto(name, bytes).written);
  };
}

function namesTooLarge(): FormatError {
  return new FormatError(
    `jfr: method names take more than ${NAME_BYTES_PER_CHUNK_BYTE} times the size of their chunk, or more than ${MAX_NAME_BYTES} bytes`,
  );
}
