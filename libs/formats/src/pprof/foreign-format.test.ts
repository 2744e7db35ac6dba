import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync, zstdCompressSync } from "node:zlib";
import { describe, expect, it } from "@jest/globals";
import { recognizeForeignFormat } from "./foreign-format.ts";
import { buildPprof } from "@hearth/testing";

const pprof = Buffer.from(
  buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    samples: [{ stack: ["work", "main"], values: [200] }],
  }),
);
/**
 * Wraps bytes in a single unframed Snappy literal, which is how Snappy encodes incompressible data.
 */
const snappyLiteral = (bytes: Buffer): Buffer =>
  Buffer.concat([Buffer.of((bytes.length & 127) | 128, bytes.length >> 7, 0xf0, bytes.length - 1), bytes]);
const words = (size: 4 | 8, ...values: number[]): Buffer => {
  const bytes = Buffer.alloc(size * values.length);
  for (const [index, value] of values.entries()) bytes.writeUInt32LE(value, index * size);
  return bytes;
};

describe("recognizeForeignFormat", () => {
  it.each<{ name: string; body: string | Uint8Array; want: RegExp }>([
    {
      name: "heap, debug=1",
      body: "heap profile: 3: 1536 [5: 4096] @ heap/1048576\n1: 1024",
      want: /text.*debug/,
    },
    { name: "goroutines, debug=1", body: "goroutine profile: total 4\n3 @ 0x43b0a5", want: /text.*debug/ },
    { name: "a custom profile, debug=1", body: "my.pkg/conns profile: total 1\n", want: /text.*debug/ },
    { name: "mutexes, debug=1", body: "--- mutex:\ncycles/second=1\n", want: /text.*debug/ },
    { name: "goroutines, debug=2", body: "goroutine 1 [running]:\nmain.main()\n", want: /text.*debug/ },
    { name: "gperftools, 64 bits", body: words(8, 0, 3, 0, 10_000, 0, 5), want: /gperftools/ },
    { name: "gperftools, 32 bits", body: words(4, 0, 3, 0, 10_000, 0, 5), want: /gperftools/ },
    { name: "gperftools with symbols", body: "--- symbol\nbinary=/bin/app\n", want: /gperftools/ },
    { name: "a .cpuprofile", body: '{"nodes":[{"id":1,"callFrame":{}}]}', want: /V8 profile in JSON/ },
    { name: "speedscope", body: '{"$schema":"https://www.speedscope.app/x.json"}', want: /speedscope/ },
    { name: "a list in JSON", body: '[{"a": 1}]', want: /^JSON/ },
    { name: "an OTLP export in JSON", body: '{"resourceProfiles":[]}', want: /OpenTelemetry.*v1development/ },
    { name: "an HTML page", body: "\n<!DOCTYPE html><html><title>Sign in</title>", want: /HTML/ },
    { name: "an S3 error", body: '<?xml version="1.0"?><Error>', want: /XML/ },
    { name: "a flame graph", body: '<?xml version="1.0"?>\n<svg width="1">', want: /SVG/ },
    { name: "curl -i", body: "HTTP/1.1 200 OK\r\nContent-Type: x\r\n\r\n", want: /headers/ },
    { name: "a form", body: '--x1\r\nContent-Disposition: form-data; name="profile"\r\n', want: /form/ },
    { name: "folded stacks", body: "main;work 10\nmain;work loop 3\n", want: /folded/ },
    { name: "long folded stacks", body: "main;work;loop 10\n".repeat(200), want: /folded/ },
    { name: "base64", body: gzipSync(pprof).toString("base64"), want: /base64/ },
    { name: "other text", body: "404 page not found\n", want: /begins with "404 page not found".*read from/ },
    { name: "long text", body: "x ".repeat(5000), want: /^text that begins with "(?:x ){30}…"/ },
    { name: "zstd", body: zstdCompressSync(pprof), want: /zstd/ },
    { name: "LZ4", body: Buffer.from("04224d1864409e0a", "hex"), want: /LZ4/ },
    { name: "zlib", body: deflateSync(pprof), want: /zlib/ },
    { name: "xz", body: Buffer.from("fd377a585a0000", "hex"), want: /xz/ },
    { name: "gzip read as text", body: gzipSync(pprof).toString("utf8"), want: /read as text/ },
    { name: "the beginning of a gzip file", body: gzipSync(pprof).subarray(0, 9), want: /gzip.*truncated/ },
    { name: "Brotli", body: brotliCompressSync(pprof), want: /Brotli/ },
    { name: "deflate without a header", body: deflateRawSync(pprof), want: /deflate/ },
    { name: "unframed Snappy", body: snappyLiteral(pprof), want: /Snappy/ },
    { name: "LZMA", body: Buffer.from("5d00008000ffffffff", "hex"), want: /LZMA/ },
    { name: "7z", body: Buffer.from("377abcaf271c0004", "hex"), want: /7z/ },
    { name: "pprof read as text", body: pprof.toString("utf8"), want: /read as text/ },
    {
      name: "perf script",
      body: "sh 7 41.227603: 1 cpu-clock: \n\tffff main+0x1 (x)\n",
      want: /perf script/,
    },
    { name: "perf script with a header", body: "# ========\n# captured on: Wed\n", want: /perf script/ },
    { name: "folded stacks with comments", body: "# austin: 3.7.0\n\nP1;T1 2910,0,3\n", want: /folded/ },
    { name: "an old .cpuprofile", body: '{"head":{"functionName":"x","hitCount":0}}', want: /V8/ },
    { name: "pprof -top", body: "File: app\nType: cpu\nShowing nodes accounting for 1s", want: /-proto/ },
    { name: "stackprof", body: Buffer.from("04087b0e3a0c76657273696f6e", "hex"), want: /stackprof/ },
    { name: "an error in JSON", body: '{"error":"unauthorized"}', want: /error.*read from/ },
    { name: "perf.data", body: "PERFILE2\0\0", want: /perf/ },
    { name: "JFR", body: Buffer.from("464c520000020001", "hex"), want: /JFR/ },
    { name: "a Go trace", body: "go 1.22 trace\0\0\0", want: /Go execution trace/ },
    { name: "a .nettrace file", body: "Nettrace\x14\0\0\0", want: /dotnet-trace convert.*Speedscope/ },
    { name: "an image", body: Buffer.from("89504e470d0a1a0a", "hex"), want: /image/ },
    {
      name: "a Push request",
      body: Buffer.from("\n\x1e\n\x17\n\x08__name__\x12\x0bprocess_cpu"),
      want: /Push/,
    },
  ])("recognizes $name", ({ body, want }) => {
    const format = recognizeForeignFormat(Buffer.from(body));
    expect(`${format?.name}: ${format?.remedy}`).toMatch(want);
  });

  it.each([
    { name: "pprof", body: pprof },
    { name: "half of a pprof profile", body: pprof.subarray(0, pprof.length / 2) },
    { name: "an empty body", body: new Uint8Array(0) },
    { name: "random bytes", body: Uint8Array.from({ length: 99 }, (_, index) => (index * 151 + 17) % 256) },
  ])("does not guess for $name", ({ body }) => {
    expect(recognizeForeignFormat(body)).toBeUndefined();
  });
});
