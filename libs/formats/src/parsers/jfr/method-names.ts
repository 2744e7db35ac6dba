import { grown } from "@hearth/columns";
import { scaledLimit } from "@hearth/runtime/scaled-limit";
import { FormatError } from "../../parsed/format-error.ts";
import type { ParsedCallTree } from "../../parsed/parsed-call-tree.ts";
import type { ChunkReader } from "./chunk-reader.ts";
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

/**
 * Rules for the temporary copies of native libraries, whose names change every time the JVM starts.
 * The results are the names that Pyroscope stores, so saved searches keep working. Generated
 * classes occur in all formats, so `stableJavaName` handles them after parsing.
 */
const TEMPORARY_LIBRARIES: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  [temporaryLibrary(String.raw`libzstd-jni-[\d.]+-\d+`), "libzstd-jni-_.so"],
  [
    temporaryLibrary(
      String.raw`(?:lib)?amazonCorrettoCryptoProvider(?:NativeLibraries\.)?[\da-f]{16}(?:/\w+)?`,
    ),
    "libamazonCorrettoCryptoProvider_.so",
  ],
  // This rule matches only 38-digit suffixes. Current agents use a 40-digit checksum, which we keep
  // because it identifies the agent's version.
  [temporaryLibrary(String.raw`libasyncProfiler-[\w-]{1,20}-[\da-f]{38}`), "libasyncProfiler-_.so"],
];

const MAY_BE_TEMPORARY = /zstd-jni|Corretto|asyncProfiler-/;
/** The end of a hidden class's name, as the JDK's recorder writes it. */
const HIDDEN_CLASS = /(?:[+/]0x[\da-f]{8,16}(?:[./]\d+)?|\/\d+)$/;

/**
 * Replaces the variable part of a temporary library's name with `_`. The JDK separates the packages
 * of hidden classes with dots, so those get slashes like all other classes.
 */
export function normalizeClassName(name: string): string {
  if (HIDDEN_CLASS.test(name)) return name.replaceAll(".", "/");
  if (!MAY_BE_TEMPORARY.test(name)) return name;
  return TEMPORARY_LIBRARIES.reduce((text, [pattern, stable]) => text.replace(pattern, stable), name);
}

/**
 * Tells whether a name can be stored as it is, without decoding it. That is safe if the name is
 * ASCII and has no dot, because `normalizeClassName` changes only names with a dot.
 */
export function isOrdinaryName(name: Uint8Array): boolean {
  for (let at = 0; at < name.length; at++) if (name[at]! >= 0x80 || name[at] === DOT) return false;
  return true;
}

function temporaryLibrary(stem: string): RegExp {
  return new RegExp(String.raw`^(?:\.?/tmp/)?${stem}\.so(?: \(deleted\))?$`);
}
