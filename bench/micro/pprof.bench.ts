import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";

import {
  decodePprof,
  encodePprof,
  encodePprofJson,
  gunzipBounded,
  type EncodePprofInput,
} from "@hearth/formats/pprof";
import { buildProfileColumns, goCpuProfile } from "@hearth/testing";
import { bench, group } from "mitata";

/** Builds a profile that resembles a query result, with 5,000 stack traces of 30 frames each. */
function queryResult(): EncodePprofInput {
  const stack = (sample: number): string =>
    Array.from({ length: 30 }, (_, depth) => `f${depth < 20 ? depth : (sample * 31 + depth) % 2000}`).join(
      ";",
    );
  const { symbols, samples } = buildProfileColumns([
    {
      labels: { pod: "a" },
      timeMs: 1_700_000_000_000,
      id: 1,
      samples: Array.from({ length: 5000 }, (_, i) => [stack(i), BigInt(i + 1)]),
    },
  ]);
  return {
    symbols,
    stacktraces: samples.stacktrace,
    values: samples.value,
    sampleType: { type: "cpu", unit: "nanoseconds" },
    period: 1_000_000_000n,
    timeNanos: 0n,
    durationNanos: 0n,
  };
}

/**
 * Measures how fast query results are encoded as pprof and how fast pushed profiles are decoded.
 * Decoding is measured on a small real profile and on two generated profiles, one typical and one
 * large.
 */
export function register(): void {
  const small = gunzipBounded(
    readFileSync(new URL("../../libs/formats/test/pprof/fixtures/go-sdk-heap-1.pb.gz", import.meta.url)),
    { maxSizeBytes: 1 << 22 },
  );
  const usual = goCpuProfile({ samples: 540, seed: 1 });
  const usualCompressed = gzipSync(usual);
  const large = goCpuProfile({ samples: 12_000, seed: 2 });

  const input = queryResult();

  group("pprof", () => {
    bench(`encode ${input.stacktraces.length} samples`, () => encodePprof(input));
    bench(`encode ${input.stacktraces.length} samples as JSON`, () => encodePprofJson(input));
    bench(`decode, ${small.length} bytes`, () => decodePprof(small));
    bench(`decode, ${usual.length} bytes`, () => decodePprof(usual));
    bench(`decode, ${large.length} bytes`, () => decodePprof(large));
    bench(`gunzip to ${usual.length} bytes`, () => gunzipBounded(usualCompressed, { maxSizeBytes: 1 << 22 }));
  });
}
