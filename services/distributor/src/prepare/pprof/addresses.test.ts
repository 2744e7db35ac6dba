import { stringAt, type Symbols } from "@hearth/symbols";
import { buildPprof, ProtoWriter, type PprofSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { prepared, rowsOf } from "../../../test/prepare/prepared-view.ts";

/**
 * Formats each location as `<address> in <binary> from <start>, flags <flags>`, skipping the empty
 * location at index 0.
 */
function addressesOf({ locations, mappings, strings }: Symbols): string[] {
  return Array.from(locations.mapping, (mapping, index) => {
    const binary = stringAt(strings, mappings.filename[mapping]!);
    const start = mappings.startLow[mapping]!.toString(16);
    return `${locations.addressLow[index]!.toString(16)} in ${binary} from ${start}, flags ${mappings.flags[mapping]}`;
  }).slice(1);
}

describe("addresses of locations", () => {
  const sketch = (hasFunctions: boolean): PprofSketch => ({
    sampleTypes: [["cpu", "nanoseconds"]],
    mapping: { filename: "app", hasFunctions },
    samples: [
      { stack: [{ name: "work", line: 7, address: 0x10 }], values: [1] },
      { stack: [{ name: "work", line: 7, address: 0x20 }], values: [2] },
    ],
  });

  it("are removed where functions are known, so that equal locations are merged", () => {
    const { symbols, samples } = prepared(buildPprof(sketch(true))).services[0]!.profile;
    expect(addressesOf(symbols)).toEqual(["0 in app from 0, flags 1"]);
    expect([...samples.value.low]).toEqual([3]);
  });

  it("are kept if the mapping is not marked as symbolized", () => {
    const { symbols, samples } = prepared(buildPprof(sketch(false))).services[0]!.profile;
    expect(addressesOf(symbols)).toEqual([
      "10 in app from 400000, flags 0",
      "20 in app from 400000, flags 0",
    ]);
    expect([...samples.value.low]).toEqual([1, 2]);
  });

  it("are kept where a function is unknown, even if the mapping is marked as symbolized", () => {
    const unnamed = new ProtoWriter()
      .message(4, (location) => location.number(1, 8).number(2, 1).number(3, 0x400200))
      .message(4, (location) => location.number(1, 9).number(2, 1).number(3, 0x400300))
      .message(2, (sample) => sample.packed(1, [8, 1]).packed(2, [4]))
      .message(2, (sample) => sample.packed(1, [9, 1]).packed(2, [8]))
      .finish();
    const outcome = prepared(Buffer.concat([buildPprof(sketch(true)), unnamed]));
    expect(rowsOf(outcome)[0]!.samples).toEqual({ work: 3n, "0x400200;work": 4n, "0x400300;work": 8n });
    expect(addressesOf(outcome.services[0]!.profile.symbols)).toEqual([
      "0 in app from 0, flags 1",
      "400200 in app from 400000, flags 0",
      "400300 in app from 400000, flags 0",
    ]);
  });
});
