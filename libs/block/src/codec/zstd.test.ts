import { describe, expect, it } from "@jest/globals";

import { compressZstd, decompressZstd } from "./zstd.ts";

const RAW = Buffer.from(Array.from({ length: 3000 }, (_, i) => i * i).join());
const FRAME = compressZstd(RAW);

describe("decompressZstd", () => {
  it.each([
    { name: "a corrupt frame", stored: FRAME.map((byte) => byte ^ 1), sizeBytes: RAW.length },
    { name: "a frame that is one byte too long", stored: FRAME, sizeBytes: RAW.length - 1 },
    { name: "a frame that is far too long", stored: FRAME, sizeBytes: 10 },
  ])("rejects $name, and reads the next one", ({ stored, sizeBytes }) => {
    expect(() => decompressZstd(stored, sizeBytes)).toThrow(/./u);
    expect(RAW.equals(decompressZstd(FRAME, RAW.length))).toBe(true);
  });
});
