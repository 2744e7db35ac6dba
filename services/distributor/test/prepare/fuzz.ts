import type { Random } from "@hearth/runtime";
import { checkSymbols } from "@hearth/symbols";

import type { Relabeling } from "../../src/prepare/pprof/prepare-input.ts";
import { preparePprof } from "../../src/prepare/pprof/prepare-pprof.ts";
import { inputOf } from "./prepared-view.ts";

/**
 * Fuzzes `preparePprof` with inputs produced by `mutate`. For any input, `preparePprof` must return
 * an outcome rather than throw, and an accepted profile must have valid symbols.
 *
 * @throws any error thrown while preparing a profile.
 * @returns the number of rejected profiles.
 */
export function fuzzPreparePprof(options: {
  readonly corpus: readonly Uint8Array[];
  readonly rounds: number;
  readonly random: Random;
  readonly mutate: (body: Uint8Array, random: Random) => Uint8Array;
  readonly relabeling?: Relabeling;
}): number {
  const { corpus, rounds, random, mutate, relabeling } = options;
  let rejected = 0;
  for (let round = 0; round < rounds; round++) {
    const body = mutate(corpus[Math.floor(random.next() * corpus.length)]!, random);
    const ingest = random.next() < 0.3 ? { ingest: { spyName: "rbspy", fromNanos: 1n } } : {};
    const limits = { rejectOlderThanMs: 0, rejectNewerThanMs: 0 };
    const outcome = preparePprof(inputOf(body, { ...ingest, limits }), relabeling);
    if (outcome.type === "rejected") rejected++;
    else for (const { profile } of outcome.services) checkSymbols(profile.symbols);
  }
  return rejected;
}
