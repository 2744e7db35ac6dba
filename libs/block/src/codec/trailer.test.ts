import { describe, expect, it } from "@jest/globals";
import { decodeTrailer, encodeTrailer } from "./trailer.ts";

const TRAILER = { metaOffset: 2 ** 40, metaSizeBytes: 77, metaCrc: 0xdeadbeef };

describe("the trailer of a block", () => {
  it.each([1, 2])("is read for version %i", (formatVersion) => {
    expect(decodeTrailer(encodeTrailer({ ...TRAILER, formatVersion }))).toEqual({
      ...TRAILER,
      formatVersion,
    });
  });

  it.each([0, 4, 2 ** 32 - 1])("is refused for version %i, naming the known versions", (formatVersion) => {
    expect(() => decodeTrailer(encodeTrailer({ ...TRAILER, formatVersion }))).toThrow(
      `unknown format version: version=${formatVersion} known=1 to 3`,
    );
  });
});
