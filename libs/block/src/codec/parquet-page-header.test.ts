import { describe, expect, it } from "@jest/globals";
import { readPageHeader } from "./parquet-page-header.ts";

// The bytes follow parquet.thrift, in Thrift's compact protocol. 0x15 introduces the next field as
// a 32-bit integer, whose value follows doubled. 0x00 ends a structure.
describe("hyparquet's private parser of page headers", () => {
  it.each([
    {
      name: "a dictionary page",
      hex: "1504 1530 1520 4c 1506 1500 00 00",
      want: {
        uncompressed_page_size: 24,
        compressed_page_size: 16,
        dictionary_page_header: { num_values: 3 },
        data_page_header_v2: undefined,
      },
    },
    {
      name: "an uncompressed data page",
      hex: "1506 1528 1528 5c 150a 1500 150a 150a 1502 1504 12 00 00",
      want: {
        uncompressed_page_size: 20,
        compressed_page_size: 20,
        dictionary_page_header: undefined,
        data_page_header_v2: {
          num_values: 5,
          encoding: "DELTA_BINARY_PACKED",
          definition_levels_byte_length: 1,
          repetition_levels_byte_length: 2,
          is_compressed: false,
        },
      },
    },
  ])("returns the fields that we use for $name, and stops at its content", ({ hex, want }) => {
    const header = Buffer.from(hex.replaceAll(" ", ""), "hex");
    const reader = { view: new DataView(Uint8Array.of(0xff, ...header, 0xff).buffer), offset: 1 };
    expect(readPageHeader(reader)).toMatchObject(want);
    expect(reader.offset).toBe(1 + header.length);
  });
});
