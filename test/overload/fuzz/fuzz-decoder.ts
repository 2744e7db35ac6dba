import { DomainError } from "@hearth/errors";
import { seededRandom, systemClock } from "@hearth/runtime";

import { mutate } from "../../../libs/formats/test/pprof/fuzz.ts";
import type { Decoder } from "./decoders.ts";
import { pick } from "./mutate-json.ts";

const MAX_DECODE_MS = 1_000;
const MAX_FAILURES = 5;
/**
 * How many inputs to decode before yielding to the event loop, which gives Node.js a chance to
 * report unhandled rejections.
 */
const INPUTS_PER_PAUSE = 200;

/**
 * Feeds mutated inputs to a decoder, and checks that each call finishes quickly and either succeeds
 * or throws a `DomainError`.
 *
 * @returns descriptions of up to five failures, each with the seed and index needed to reproduce
 *   it.
 */
export async function fuzzDecoder(
  { name, corpus, decode }: Decoder,
  { seed, count }: { readonly seed: number; readonly count: number },
): Promise<string[]> {
  const failures: string[] = [];
  for (let index = 0; index < count && failures.length < MAX_FAILURES; index++) {
    if (index % INPUTS_PER_PAUSE === 0) await systemClock.sleep(0);
    const random = seededRandom(Math.imul(seed, 0x9e3779b1) ^ Math.imul(index + 1, 0x85ebca6b));
    const bytes = mutate(pick(corpus, random), random);
    const startMs = systemClock.monotonicMs();
    const problem = await problemOf(decode, bytes);
    const elapsedMs = systemClock.monotonicMs() - startMs;
    if (problem !== undefined) failures.push(`${name} seed=${seed} index=${index}: ${problem}`);
    if (elapsedMs > MAX_DECODE_MS) failures.push(`${name} seed=${seed} index=${index}: took ${elapsedMs} ms`);
  }
  await systemClock.sleep(0);
  return failures;
}

async function problemOf(decode: Decoder["decode"], bytes: Uint8Array): Promise<string | undefined> {
  try {
    await decode(bytes);
    return undefined;
  } catch (error) {
    return error instanceof DomainError ? undefined : String((error as Error).stack ?? error).slice(0, 600);
  }
}
