import { GENERATED_NAME_MARK, stableJavaName, type StringColumn } from "@hearth/symbols";
import { mayBeMangled, type Demangle } from "../../normalize/function-names.ts";
import type { OtlpStrings } from "../export/otlp-export.ts";

/**
 * Copies the dictionary's strings into a column, preserving their indexes, and then appends the
 * strings in `more`. String 0 is always empty. If a string is too long, we cut off its beginning at
 * a character boundary.
 *
 * @param maxLengthBytes - the maximum length of a string, or 0 for no limit.
 */
export function convertStrings(
  { count, bytes, offsets }: OtlpStrings,
  more: readonly string[],
  maxLengthBytes: number,
): StringColumn {
  const extra = more.map((text) => new TextEncoder().encode(text));
  const extraSize = extra.reduce((size, text) => size + text.length, 0);
  const target = new Uint8Array(bytes.length + extraSize);
  const ownCount = Math.max(1, count);
  const targetOffsets = new Uint32Array(ownCount + extra.length + 1);
  let position = 0;
  for (let i = 1; i < count; i++) {
    const end = offsets[i + 1]!;
    const start = keptStart(bytes, offsets[i]!, end, maxLengthBytes);
    target.set(bytes.subarray(start, end), position);
    position += end - start;
    targetOffsets[i + 1] = position;
  }
  for (const [index, text] of extra.entries()) {
    const start = keptStart(text, 0, text.length, maxLengthBytes);
    target.set(text.subarray(start), position);
    position += text.length - start;
    targetOffsets[ownCount + index + 1] = position;
  }
  return { bytes: target.subarray(0, position), offsets: targetOffsets };
}

/** Returns how many of the dictionary's strings {@link convertStrings} cuts. */
export function countLongStrings({ count, offsets }: OtlpStrings, maxLengthBytes: number): number {
  if (maxLengthBytes === 0) return 0;
  let longCount = 0;
  for (let i = 1; i < count; i++) if (offsets[i + 1]! - offsets[i]! > maxLengthBytes) longCount++;
  return longCount;
}

function keptStart(bytes: Uint8Array, start: number, end: number, maxLengthBytes: number): number {
  if (maxLengthBytes === 0 || end - start <= maxLengthBytes) return start;
  let kept = end - maxLengthBytes;
  // If the cut falls inside a multi-byte UTF-8 character, skip the rest of that character.
  while (kept < end && (bytes[kept]! & 0xc0) === 0x80) kept++;
  return kept;
}

/** Returns `index` if the string exists and is not empty, otherwise 0. */
export function textIndex({ count, offsets }: OtlpStrings, index: number): number {
  return index < count && offsets[index] !== offsets[index + 1] ? index : 0;
}

/**
 * Finds the index of a string in the converted table. Strings that the dictionary lacks, such as
 * build IDs, get the indexes after the end of its table.
 */
export class StringIndexes {
  /** The strings to append, in the order of their indexes. */
  readonly added: string[] = [];
  readonly #strings: OtlpStrings;
  readonly #bytes: Buffer;
  readonly #addedIndexes = new Map([["", 0]]);
  readonly #functionNames = new Map<number, number>();
  readonly #demangle: Demangle | undefined;
  readonly #demangledNames = new Map<number, number>();
  readonly #mayHaveGeneratedNames: boolean;
  readonly #firstString: number;

  constructor(strings: OtlpStrings, demangle?: Demangle) {
    this.#demangle = demangle;
    this.#strings = strings;
    this.#bytes = Buffer.from(strings.bytes.buffer, strings.bytes.byteOffset, strings.bytes.length);
    this.#mayHaveGeneratedNames = GENERATED_NAME_MARK.test(this.#bytes.toString("latin1"));
    this.#firstString = strings.count === 0 ? 0 : this.add(this.#ownText(0));
  }

  /** Returns the index of `text`, assigning a new one on first use. */
  add(text: string): number {
    let index = this.#addedIndexes.get(text);
    if (index === undefined)
      this.#addedIndexes.set(text, (index = this.#ownCount + this.added.push(text) - 1));
    return index;
  }

  /**
   * Converts the index in a field that senders always set. There, 0 refers to the dictionary's
   * first string, which should be empty but may not be.
   */
  required(index: number): number {
    return index === 0 ? this.#firstString : textIndex(this.#strings, index);
  }

  /**
   * Takes the converted index of a function's name, and returns that of the name without the parts
   * that differ between JVMs. See `stableJavaName`.
   */
  functionName(index: number): number {
    if (index === 0 || !this.#mayHaveGeneratedNames) return index;
    let stableIndex = this.#functionNames.get(index);
    if (stableIndex === undefined) {
      const name = this.added[index - this.#ownCount] ?? this.#ownText(index);
      const stable = stableJavaName(name);
      this.#functionNames.set(index, (stableIndex = stable === name ? index : this.add(stable)));
    }
    return stableIndex;
  }

  /** Takes the converted index of a function's name, and returns that of its demangled form. */
  demangled(index: number): number {
    const own = index === this.#firstString ? 0 : index;
    if (index === 0 || own >= this.#ownCount || !mayBeMangled(this.#bytes, this.#strings.offsets[own]!))
      return index;
    if (!this.#demangledNames.has(index)) {
      const symbol = this.#ownText(own);
      const name = this.#demangle?.(symbol) ?? symbol;
      this.#demangledNames.set(index, name === symbol ? index : this.add(name));
    }
    return this.#demangledNames.get(index)!;
  }

  get #ownCount(): number {
    return Math.max(1, this.#strings.count);
  }

  #ownText(index: number): string {
    return this.#bytes.toString("utf8", this.#strings.offsets[index], this.#strings.offsets[index + 1]);
  }
}
