import { DomainError } from "@hearth/errors";
import { encodeProfileColumns } from "@hearth/profile";
import type { Random } from "@hearth/runtime";
import { checkSymbols } from "@hearth/symbols";
import {
  buildServices,
  convertOtlpExport,
  decodeOtlpExport,
  decodeOtlpExportJson,
  DEFAULT_CONVERT_LIMITS,
  type OtlpExport,
} from "../../src/otlp/index.ts";

export interface FuzzOptions {
  /** The complete request bodies that the fuzzer mutates. */
  readonly corpus: readonly Uint8Array[];
  readonly rounds: number;
  readonly random: Random;
}

export interface FuzzResult {
  /** The number of request bodies that were rejected as a whole. */
  readonly rejectedBodyCount: number;
  /** The number of individual profiles that were rejected. */
  readonly rejectedCount: number;
  /** The number of profiles that were converted successfully. */
  readonly storedCount: number;
}

/**
 * Decodes and converts randomly mutated binary exports. Each attempt must either throw a
 * `DomainError` or produce rows and symbols with valid indexes, and must never hang.
 *
 * @throws any unexpected error from the decoder or converter.
 */
export function fuzzBinary(options: FuzzOptions): FuzzResult {
  return fuzz(options, (body) => decodeOtlpExport(body));
}

/** Like {@link fuzzBinary}, for exports in JSON. */
export function fuzzJson(options: FuzzOptions): FuzzResult {
  return fuzz(options, (body) => decodeOtlpExportJson(body));
}

function fuzz({ corpus, rounds, random }: FuzzOptions, decode: (body: Uint8Array) => OtlpExport): FuzzResult {
  const result = { rejectedBodyCount: 0, rejectedCount: 0, storedCount: 0 };
  for (let round = 0; round < rounds; round++) {
    const body = mutate(corpus[below(random, corpus.length)]!, random);
    try {
      const { storedCount, rejectedCount } = convertAndCheck(decode(body));
      result.storedCount += storedCount;
      result.rejectedCount += rejectedCount;
    } catch (error) {
      if (!(error instanceof DomainError) || error.name === "DataLossError") throw error;
      result.rejectedBodyCount++;
    }
  }
  return result;
}

function convertAndCheck(exported: OtlpExport): Omit<FuzzResult, "rejectedBodyCount"> {
  const converted = convertOtlpExport(exported, { nowNanos: 0n, limits: DEFAULT_CONVERT_LIMITS });
  checkSymbols(converted.symbols);
  const services = buildServices(converted, { tenant: "anonymous", rules: { renameWallCpu: true } });
  for (const { profile } of services) {
    encodeProfileColumns(profile);
    const stacktraceCount = profile.symbols.stacktraces.parent.length;
    if (profile.samples.stacktrace.some((index) => index >= stacktraceCount))
      throw new Error("a sample refers to a stack trace that does not exist");
  }
  return { storedCount: converted.profiles.length, rejectedCount: converted.rejections.length };
}

/** Changes, removes, duplicates or inserts some bytes. */
function mutate(body: Uint8Array, random: Random): Uint8Array {
  let bytes = body;
  for (let edits = 1 + below(random, 3); edits > 0; edits--) bytes = edit(bytes, random);
  return bytes;
}

function edit(bytes: Uint8Array, random: Random): Uint8Array {
  const at = below(random, bytes.length + 1);
  const length = below(random, 16);
  const before = bytes.subarray(0, at);
  switch (below(random, 6)) {
    case 0:
      return before;
    case 1:
      return Buffer.concat([before, bytes.subarray(at + length)]);
    case 2:
      return Buffer.concat([before, bytes.subarray(at, at + length), bytes.subarray(at)]);
    case 3:
      return Buffer.concat([before, anyBytes(length, random), bytes.subarray(at)]);
    default:
      // We replace a single byte twice as often as we make any other edit. A replacement usually
      // leaves the protobuf length prefixes valid, so the decoder gets further into the body.
      return Buffer.concat([before, anyBytes(1, random), bytes.subarray(at + 1)]);
  }
}

function anyBytes(length: number, random: Random): Uint8Array {
  return Uint8Array.from({ length }, () => below(random, 256));
}

function below(random: Random, bound: number): number {
  return Math.floor(random.next() * bound);
}
