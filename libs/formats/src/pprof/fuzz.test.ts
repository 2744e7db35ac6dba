import { describe, expect, it } from "@jest/globals";
import { gunzipBounded } from "./gunzip.ts";
import { seededRandom } from "@hearth/runtime";

import { fixtures } from "../../test/pprof/fixtures.ts";
import { fuzzDecodePprof } from "../../test/pprof/fuzz.ts";

describe("decoding mutated profiles", () => {
  const corpus = fixtures.map(({ body }) => gunzipBounded(body, { maxSizeBytes: 1 << 20 }));

  it.each([
    { name: "uncompressed", bodies: corpus, rounds: 1000 },
    { name: "compressed", bodies: fixtures.map(({ body }) => body), rounds: 500 },
  ])("terminates, and throws only domain errors: $name", ({ bodies, rounds }) => {
    const rejected = fuzzDecodePprof({ corpus: bodies, rounds, random: seededRandom(20_261_123) });
    expect(rejected).toBeGreaterThan(0);
    expect(rejected).toBeLessThan(rounds);
  });
});
