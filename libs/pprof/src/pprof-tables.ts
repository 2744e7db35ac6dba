import { isUtf8 } from "node:buffer";

import type { ExactColumn } from "@hearth/exact-integers";
import type { Symbols } from "@hearth/symbols";

export interface EncodePprofInput {
  readonly symbols: Symbols;
  /** Index of the stack trace of each sample. */
  readonly stacktraces: Uint32Array;
  /** Value of each sample. */
  readonly values: ExactColumn;
  readonly sampleType: TypeAndUnit;
  readonly defaultSampleType?: string;
  readonly periodType?: TypeAndUnit | undefined;
  readonly period: bigint;
  readonly timeNanos: bigint;
  readonly durationNanos: bigint;
}

export interface TypeAndUnit {
  readonly type: string;
  readonly unit: string;
}

/** Numbers the entries of a table in order of first use. */
class Numbering {
  readonly #numbers: Uint32Array;
  /** Indexes of the numbered entries, in order. */
  readonly entries: number[] = [];
  readonly #first: number;

  /** @param first - number of the first entry, at least 1. */
  constructor(count: number, first: number) {
    this.#numbers = new Uint32Array(count);
    this.#first = first;
  }

  /** Returns the number of an entry, and assigns one on first use. */
  numberOf(index: number): number {
    return this.#numbers[index]! || this.#add(index);
  }

  #add(index: number): number {
    const number = this.entries.push(index) - 1 + this.#first;
    this.#numbers[index] = number;
    return number;
  }
}

/**
 * The tables of a profile to be encoded in any format. They contain only symbols that the samples
 * use, numbered in order of first use; locations, mappings and functions start at 1. Immutable once
 * constructed.
 */
export class PprofTables {
  readonly input: EncodePprofInput;
  readonly mappings: Numbering;
  readonly functions: Numbering;
  readonly locations: Numbering;
  /**
   * Strings that do not come from the symbols. In the string table they follow the empty string and
   * precede those of the symbols.
   */
  readonly #texts = new Map<string, number>();
  readonly #strings: Numbering;

  constructor(input: EncodePprofInput) {
    const { symbols, sampleType, periodType, defaultSampleType = "" } = input;
    this.input = input;
    const texts = [sampleType.type, sampleType.unit, periodType?.type, periodType?.unit, defaultSampleType];
    for (const text of texts) if (text && !this.#texts.has(text)) this.#texts.set(text, this.#texts.size + 1);
    this.#strings = new Numbering(symbols.strings.offsets.length - 1, this.#texts.size + 1);
    this.mappings = new Numbering(symbols.mappings.filename.length, 1);
    this.functions = new Numbering(symbols.functions.name.length, 1);
    this.locations = new Numbering(symbols.locations.mapping.length, 1);
    this.#numberSymbols(input);
  }

  /** Returns the number of a string that does not come from the symbols, such as a sample type. */
  textNumber(text: string): number {
    return this.#texts.get(text) ?? 0;
  }

  /** Returns the number in the output for string `index` of the symbols. */
  stringNumber(index: number): number {
    return index === 0 ? 0 : this.#strings.numberOf(index);
  }

  /** Returns the number of a function of the symbols. Function 0 means "none". */
  functionNumber(index: number): number {
    return index === 0 ? 0 : this.functions.numberOf(index);
  }

  /**
   * All strings in order of their numbers, as UTF-8. Invalid bytes become U+FFFD, since readers
   * refuse invalid UTF-8.
   */
  *strings(): Iterable<Uint8Array> {
    yield new Uint8Array(0);
    for (const text of this.#texts.keys()) yield Buffer.from(text, "utf8");
    const { bytes, offsets } = this.input.symbols.strings;
    for (const index of this.#strings.entries) {
      const text = bytes.subarray(offsets[index], offsets[index + 1]);
      yield isUtf8(text) ? text : Buffer.from(Buffer.from(text).toString("utf8"), "utf8");
    }
  }

  #numberSymbols({ symbols, stacktraces }: EncodePprofInput): void {
    const { parent, location } = symbols.stacktraces;
    for (let sample = 0; sample < stacktraces.length; sample++) {
      for (let stack = stacktraces[sample]!; stack !== 0; stack = parent[stack]!)
        this.locations.numberOf(location[stack]!);
    }
    const { locations, lines, mappings, functions } = symbols;
    for (const index of this.locations.entries) {
      this.mappings.numberOf(locations.mapping[index]!);
      for (let at = locations.firstLine[index]!; at < locations.firstLine[index + 1]!; at++) {
        this.functionNumber(lines.functionIndex[at]!);
      }
    }
    for (const index of this.mappings.entries) {
      this.stringNumber(mappings.filename[index]!);
      this.stringNumber(mappings.buildId[index]!);
    }
    for (const index of this.functions.entries) {
      this.stringNumber(functions.name[index]!);
      this.stringNumber(functions.systemName[index]!);
      this.stringNumber(functions.filename[index]!);
    }
  }
}
