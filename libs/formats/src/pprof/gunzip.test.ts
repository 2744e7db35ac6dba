import { gzipSync } from "node:zlib";

import { InvalidArgumentError } from "@hearth/errors";
import { gunzipBounded } from "./gunzip.ts";
import { describe, expect, it } from "@jest/globals";

const limit = { maxSizeBytes: 1000 };
const text = (content: string): Uint8Array => new TextEncoder().encode(content);

describe("gunzipBounded", () => {
  it.each([
    { name: "returns uncompressed bytes unchanged", body: text("plain"), want: "plain" },
    { name: "returns an empty body unchanged", body: text(""), want: "" },
    { name: "decompresses one member", body: gzipSync("content"), want: "content" },
    { name: "decompresses an empty member", body: gzipSync(""), want: "" },
    {
      name: "concatenates several members",
      body: Buffer.concat([gzipSync("one "), gzipSync(""), gzipSync("two")]),
      want: "one two",
    },
    { name: "accepts exactly the limit", body: gzipSync("x".repeat(1000)), want: "x".repeat(1000) },
    {
      name: "accepts uncompressed bytes of exactly the limit",
      body: text("x".repeat(1000)),
      want: "x".repeat(1000),
    },
    {
      name: "returns bytes with another compression method unchanged",
      body: Uint8Array.of(0x1f, 0x8b, 7, ...Array<number>(20).fill(65)),
      want: new TextDecoder().decode(Uint8Array.of(0x1f, 0x8b, 7, ...Array<number>(20).fill(65))),
    },
    {
      name: "returns a truncated header unchanged",
      body: Uint8Array.of(0x1f, 0x8b, 8),
      want: "\u001f\ufffd\b",
    },
  ])("$name", ({ body, want }) => {
    expect(new TextDecoder().decode(gunzipBounded(body, limit))).toBe(want);
  });

  const withClaimedSize = (body: Uint8Array, isize: number): Uint8Array => {
    const copy = Uint8Array.from(body);
    new DataView(copy.buffer).setUint32(copy.length - 4, isize, true);
    return copy;
  };

  it.each([
    {
      name: "content above the limit",
      body: gzipSync("x".repeat(1001)),
      message: "max_profile_size_bytes=1000",
    },
    {
      name: "uncompressed content above the limit",
      body: text("x".repeat(1001)),
      message: "max_profile_size_bytes=1000",
    },
    {
      name: "a decompression bomb",
      body: gzipSync(new Uint8Array(10_000_000)),
      message: "max_profile_size_bytes=1000",
    },
    {
      name: "a decompression bomb that claims to be small",
      body: withClaimedSize(gzipSync(new Uint8Array(10_000_000)), 10),
      message: "max_profile_size_bytes=1000",
    },
    {
      name: "members that exceed the limit together",
      body: Buffer.concat([gzipSync("x".repeat(600)), gzipSync("x".repeat(600))]),
      message: "max_profile_size_bytes=1000",
    },
    {
      name: "a wrong length in the trailer",
      body: withClaimedSize(gzipSync("content"), 4_000_000_000),
      message: "not valid gzip",
    },
    {
      name: "truncated gzip",
      body: gzipSync("content, and more of it").subarray(0, -9),
      message: "not valid gzip",
    },
    { name: "gzip in gzip", body: gzipSync(gzipSync("content")), message: "gzip inside gzip" },
  ])("rejects $name", ({ body, message }) => {
    const decompress = (): Uint8Array => gunzipBounded(body, limit);
    expect(decompress).toThrow(InvalidArgumentError);
    expect(decompress).toThrow(message);
  });
});
