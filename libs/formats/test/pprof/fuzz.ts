import { DomainError } from "@hearth/errors";
import { decodePprof } from "../../src/pprof/decode-pprof.ts";
import { gunzipBounded } from "../../src/pprof/gunzip.ts";
import type { Random } from "@hearth/runtime";

/**
 * Decodes randomly mutated profiles. Each attempt must either succeed or throw a `DomainError`, and
 * must never hang.
 *
 * @param corpus - the complete request bodies to mutate, which may be gzipped.
 * @returns the number of bodies that the decoder rejected.
 * @throws any unexpected error from the decoder.
 */
export function fuzzDecodePprof(options: {
  readonly corpus: readonly Uint8Array[];
  readonly rounds: number;
  readonly random: Random;
}): number {
  const { corpus, rounds, random } = options;
  let rejectedCount = 0;
  for (let round = 0; round < rounds; round++) {
    const body = mutate(corpus[below(random, corpus.length)]!, random);
    try {
      decodePprof(gunzipBounded(body, { maxSizeBytes: 4 << 20 }));
    } catch (error) {
      if (!(error instanceof DomainError)) throw error;
      rejectedCount++;
    }
  }
  return rejectedCount;
}

/** Changes, removes, duplicates or inserts some bytes. */
export function mutate(body: Uint8Array, random: Random): Uint8Array {
  let bytes = body;
  for (let edits = 1 + below(random, 4); edits > 0; edits--) bytes = edit(bytes, random);
  return bytes;
}

function edit(bytes: Uint8Array, random: Random): Uint8Array {
  const at = below(random, bytes.length + 1);
  const length = below(random, 16);
  const before = bytes.subarray(0, at);
  switch (below(random, 12)) {
    case 0:
      return before;
    case 1:
      return Buffer.concat([before, bytes.subarray(at + length)]);
    case 2:
      return Buffer.concat([before, bytes.subarray(at, at + length), bytes.subarray(at)]);
    case 3:
      return Buffer.concat([before, anyBytes(length, random), bytes.subarray(at)]);
    default:
      // Most edits replace a single byte. This usually leaves the protobuf length prefixes valid,
      // so the decoder gets further into the body.
      return Buffer.concat([before, anyBytes(1, random), bytes.subarray(at + 1)]);
  }
}

/** Returns random bytes. About a third of them are 0xff, in order to produce long varints. */
function anyBytes(length: number, random: Random): Uint8Array {
  return Uint8Array.from({ length }, () => (below(random, 3) === 0 ? 0xff : below(random, 256)));
}

function below(random: Random, bound: number): number {
  return Math.floor(random.next() * bound);
}
