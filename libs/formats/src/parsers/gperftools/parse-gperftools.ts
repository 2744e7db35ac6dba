import { scaledLimit } from "@hearth/runtime/scaled-limit";
import { PairInterner } from "@hearth/symbols";
import { ParsedCallTree, ROOT, type Mapping } from "../../parsed/parsed-call-tree.ts";
import { FormatError, MAX_TABLE_ENTRIES, tooMany } from "../../parsed/format-error.ts";
import type { ParsedProfile, ParseOptions } from "../../parsed/parsed-profile.ts";
import { sampledCpuTime, VALUE_LIMIT, withoutEmpty } from "../../reading/profiles.ts";
import { SamplesBuilder } from "../../parsed/samples-builder.ts";
import { findMapping, readMappings } from "./mappings.ts";
import { HEADER_WORDS, openWords, PERIOD_WORD, type Words } from "./words.ts";

const MAX_PERIOD_MICROS = 1e9;
/** This limit is lower than `MAX_TABLE_ENTRIES` because each address needs a JavaScript object. */
const MAX_ADDRESSES = scaledLimit(1 << 20);
const MAX_HANDLER_FRAMES = 2;

/** A record consists of a sample count, a depth, and that many addresses, leaf first. */
const DEPTH_WORD = 1;
const LEAF_WORD = 2;

/**
 * Parses a binary CPU profile from gperftools, which contains addresses but no function names.
 * Stacks are cleaned up by the same rules as in the `pprof` tool.
 *
 * @throws {FormatError} if the file is malformed.
 */
export function parseGperftools(bytes: Uint8Array, options: ParseOptions): ParsedProfile[] {
  const words = openWords(bytes);
  if (words === undefined) throw malformed("the header of a binary CPU profile is missing", 0);
  const periodMicros = Number(words.at(PERIOD_WORD));
  if (periodMicros === 0 || periodMicros > MAX_PERIOD_MICROS)
    throw malformed(
      `the sampling period of ${periodMicros} microseconds is invalid`,
      PERIOD_WORD * words.wordBytes,
    );

  const { records, mapOffset } = findRecords(words, options);
  const stacks = new NativeStacks(words, readMappings(bytes.subarray(mapOffset ?? bytes.length)));
  const handlerFrames = findHandlerFrames(words, records);
  const samples = new SamplesBuilder(2);
  for (const record of records) {
    const count = Number(words.at(record));
    if (count >= VALUE_LIMIT) throw malformed("a count does not fit in 63 bits", record * words.wordBytes);
    const sample = samples.sample(stacks.read(record, handlerFrames));
    samples.add(sample, count, 0);
    samples.add(sample, count, 1);
  }
  const period = periodMicros * 1000;
  const kind = { ...sampledCpuTime(period), period };
  return withoutEmpty([{ kind, labels: [], tree: stacks.tree, samples: samples.build() }]);
}

/** Returns the index of each record's first word, and where the memory map starts. */
function findRecords(words: Words, { warn }: ParseOptions): { records: number[]; mapOffset?: number } {
  const records: number[] = [];
  let at = HEADER_WORDS;
  while (at + LEAF_WORD <= words.count && recordEnd(words, at) <= words.count) {
    const end = recordEnd(words, at);
    const isTrailer = words.at(at) === 0n && end === at + LEAF_WORD + 1 && words.at(at + LEAF_WORD) === 0n;
    if (isTrailer) return { records, mapOffset: end * words.wordBytes };
    if (records.push(at) > MAX_TABLE_ENTRIES) throw tooMany("samples");
    at = end;
  }
  const offset = at * words.wordBytes;
  if (records.length === 0) throw malformed("the file ends before its first sample is complete", offset);
  warn?.(
    `gperftools: the file is truncated and has no memory map: offset=${offset}; stop the profiler before copying it`,
    "loss",
  );
  return { records };
}

/**
 * Returns the addresses of the profiler's signal handler, which are removed from stacks. An address
 * belongs to the handler if it directly follows the leaf in nearly all records.
 */
function findHandlerFrames(words: Words, records: readonly number[]): bigint[] {
  const handlerFrames: bigint[] = [];
  const callerOf = (record: number): bigint | undefined => {
    const at = firstCaller(words, record, handlerFrames);
    return at < recordEnd(words, record) ? words.at(at) : undefined;
  };
  while (handlerFrames.length < MAX_HANDLER_FRAMES) {
    // The Boyer-Moore majority vote finds the only address that can have a majority, without
    // keeping a count for each address.
    let candidate: bigint | undefined;
    let lead = 0;
    for (const record of records) {
      if (lead === 0) candidate = callerOf(record);
      lead += callerOf(record) === candidate ? 1 : -1;
    }
    const exceptionCount = records.reduce(
      (count, record) => count + Number(callerOf(record) !== candidate),
      0,
    );
    if (candidate === undefined || exceptionCount > records.length / 32) break;
    handlerFrames.push(candidate);
  }
  return handlerFrames;
}

class NativeStacks {
  readonly tree = new ParsedCallTree();
  readonly #words: Words;
  readonly #mappings: readonly Mapping[];
  /** The distinct addresses, as pairs of (high half, low half). `#frames` has the frame of each. */
  readonly #addresses = new PairInterner();
  readonly #frames: number[] = [];

  constructor(words: Words, mappings: readonly Mapping[]) {
    this.#words = words;
    this.#mappings = mappings;
  }

  read(record: number, handlerFrames: readonly bigint[]): number {
    const words = this.#words;
    const end = recordEnd(words, record);
    if (end === record + LEAF_WORD) return ROOT;
    const leaf = words.at(record + LEAF_WORD);
    let first = firstCaller(words, record, handlerFrames);
    // The leaf may appear twice: once from the signal's context and once from unwinding.
    if (first < end && words.at(first) === leaf) first++;
    let stack = ROOT;
    // Subtracting 1 moves a return address back into the call instruction.
    for (let at = end - 1; at >= first; at--)
      stack = this.#call(stack, BigInt.asUintN(64, words.at(at) - 1n));
    return this.#call(stack, leaf);
  }

  #call(caller: number, address: bigint): number {
    const id = this.#addresses.intern(Number(address >> 32n), Number(BigInt.asUintN(32, address)));
    if (id >= MAX_ADDRESSES) {
      throw new FormatError(
        `gperftools: too many distinct addresses: limit=${MAX_ADDRESSES} (follows -memory-limit)`,
        "record for a shorter time",
      );
    }
    const frame = (this.#frames[id] ??= this.tree.nativeFrame({
      address,
      mapping: findMapping(this.#mappings, address),
    }));
    return this.tree.child(caller, frame);
  }
}

function firstCaller(words: Words, record: number, handlerFrames: readonly bigint[]): number {
  const end = recordEnd(words, record);
  let at = record + LEAF_WORD + 1;
  for (const address of handlerFrames) if (at < end && words.at(at) === address) at++;
  return at;
}

function recordEnd(words: Words, record: number): number {
  return record + LEAF_WORD + Number(words.at(record + DEPTH_WORD));
}

function malformed(problem: string, offset: number): FormatError {
  return new FormatError(
    `gperftools: ${problem}: offset=${offset}`,
    "send the complete file that CPUPROFILE names",
  );
}
