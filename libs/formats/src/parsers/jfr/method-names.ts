import { grown } from "@hearth/columns";
import { scaledLimit } from "@hearth/runtime/scaled-limit";
import type { ParsedCallTree } from "../../parsed/parsed-call-tree.ts";
import { FormatError } from "../../parsed/format-error.ts";
import type { ChunkReader } from "./chunk-reader.ts";
import { isOrdinaryName, normalizeClassName } from "./class-names.ts";
import type { ConstantPools, TextForm } from "./constant-pools.ts";
import type { JfrType } from "./metadata.ts";
import { Struct } from "./struct.ts";

/**
 * Limits the total length of method names, relative to the chunk's size. A chunk stores a class
 * name once, but we repeat it in the name of each method, so a small file could otherwise use a
 * huge amount of memory.
 */
const NAME_BYTES_PER_CHUNK_BYTE = 16;
const MAX_NAME_BYTES = scaledLimit(256 << 20);
const DOT = 0x2e;
const encoder = new TextEncoder();

/** Decodes names as valid UTF-8, and normalizes them. */
const NAME_FORM: TextForm<Uint8Array> = {
  empty: new Uint8Array(0),
  decode: (reader) => {
    const bytes = reader.utf8At(reader.position);
    if (bytes !== undefined && isOrdinaryName(bytes)) return bytes;
    return encoder.encode(normalizeClassName(reader.stringAt(reader.position)));
  },
};

export interface MethodContext {
  readonly pools: ConstantPools;
  readonly tree: ParsedCallTree;
}

/** Returns a function that interns the full name of the method at the reader's position. */
export function methodDecoder(type: JfrType, context: MethodContext): (reader: ChunkReader) => number {
  const { pools } = context;
  const { strings } = context.tree;
  const method = new Struct(type);
  const className = pools.textGetter(method, "type", NAME_FORM);
  // The method name is normalized too, because async-profiler records a library's path as the
  // method name if the library has no symbols.
  const methodName = pools.textGetter(method, "name", NAME_FORM);
  let name = new Uint8Array(0);
  let totalLength = 0;

  return (reader) => {
    method.read(reader);
    const owner = className(0);
    const member = methodName(0);
    const length = owner.length + 1 + member.length;
    totalLength += length;
    if (totalLength > NAME_BYTES_PER_CHUNK_BYTE * reader.bytes.length || strings.sizeBytes > MAX_NAME_BYTES)
      throw namesTooLarge();
    name = grown(name, length);
    name.set(owner);
    name[owner.length] = DOT;
    name.set(member, owner.length + 1);
    return strings.intern(name, 0, length);
  };
}

function namesTooLarge(): FormatError {
  return new FormatError(
    `jfr: method names take more than ${NAME_BYTES_PER_CHUNK_BYTE} times the size of their chunk, or more than ${MAX_NAME_BYTES} bytes`,
  );
}
