import { describe, expect, it } from "@jest/globals";
import { decodeTrailer, encodeTrailer } from "./trailer.ts";

const TRAILER = { metaOffset: 2 ** 40, metaSizeBytes: 77, metaCrc: 0xdeadbeef };

describe("the trailer of a block", () => {
  it.each([3, 2 ** 32 - 1])("is read for version %i", (formatVersion) => {
    expect(decodeTrailer(encodeTrailer({ ...TRAILER, formatVersion }))).toEqual({
      ...TRAILER,
      formatVersion,
    });
  });
});
