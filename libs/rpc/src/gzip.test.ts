import { gzipSync } from "node:zlib";

import { Code } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { acceptsOption, gzipCompression } from "./index.ts";

describe("gzip", () => {
  it("round-trips", async () => {
    await fc.assert(
      fc.asyncProperty(fc.uint8Array({ maxLength: 2000 }), async (bytes) => {
        const back = await gzipCompression.decompress(await gzipCompression.compress(bytes), 2000);
        expect(Buffer.compare(back, bytes)).toBe(0);
      }),
    );
  });

  it.each([
    { name: "a large stream", parts: [3 << 20] },
    { name: "a stream of several members", parts: [2 << 20, 10, 1 << 20] },
  ])("decompresses $name", async ({ parts }) => {
    const contents = parts.map((length, index) => Buffer.alloc(length, index + 1));
    const stream = Buffer.concat(contents.map((content) => gzipSync(content)));
    const whole = Buffer.concat(contents);
    const decompressed = await gzipCompression.decompress(stream, whole.length);
    expect(Buffer.compare(decompressed, whole)).toBe(0);
  });

  it.each([
    {
      name: "a large stream over the limit",
      bytes: gzipSync(Buffer.alloc(2 << 20)),
      code: Code.ResourceExhausted,
    },
    {
      name: "a small stream over the limit",
      bytes: gzipSync(Buffer.alloc(1001)),
      code: Code.ResourceExhausted,
    },
    { name: "bytes that are not gzip", bytes: Buffer.from("hello there"), code: Code.InvalidArgument },
    { name: "a truncated stream", bytes: gzipSync("hello").subarray(0, 15), code: Code.InvalidArgument },
    { name: "a wrong checksum", bytes: withLastByte(gzipSync("hello"), 99), code: Code.InvalidArgument },
  ])("rejects $name", async ({ bytes, code }) => {
    await expect(gzipCompression.decompress(bytes, 1000)).rejects.toMatchObject({ code });
  });
});

describe("acceptsOption", () => {
  it.each([
    { accept: null, want: false },
    { accept: "*/*", want: false },
    { accept: "*/*;allow-utf8-labelnames=true", want: true },
    { accept: "text/html, application/json; q=0.5; Allow-UTF8-LabelNames=true", want: true },
    { accept: '*/*;allow-utf8-labelnames="true"', want: true },
    { accept: "*/*;allow-utf8-labelnames=TRUE", want: false },
    { accept: "*/*;allow-utf8-labelnames=truely", want: false },
    { accept: "allow-utf8-labelnames=true", want: false },
    { accept: ";;=,/;allow-utf8-labelnames", want: false },
  ])("returns $want for $accept", ({ accept, want }) => {
    expect(acceptsOption(new Headers(accept === null ? {} : { accept }), "allow-utf8-labelnames")).toBe(want);
  });
});

function withLastByte(bytes: Buffer, value: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[copy.length - 5] = value;
  return copy;
}
