import { buildPprof } from "@hearth/testing";
import { expect, it } from "@jest/globals";
import fc from "fast-check";

import { openPprof } from "./open-pprof.ts";
import { SLICE_BYTES, stringsThatMayMatch } from "./strings.ts";

const pattern = /\$|0x|Accessor/g;

function profileOf(names: readonly string[]): ReturnType<typeof openPprof> {
  return openPprof(buildPprof({ sampleTypes: [["cpu", "ns"]], samples: [{ stack: names, values: [1] }] }));
}

it("finds every string that matches, also after strings were replaced", () => {
  const text = fc.string({ unit: fc.constantFrom("$", "0", "x", "Accessor", "größe", "runtime.main") });
  fc.assert(
    fc.property(fc.array(text), fc.array(fc.tuple(fc.nat(), text)), (names, replacements) => {
      const profile = profileOf(names);
      for (const [index, name] of replacements) profile.replaceString(index % profile.stringCount, name);
      const indexes = Array.from({ length: profile.stringCount }, (_, index) => index);
      const matching = indexes.filter((index) => profile.text(index).search(pattern) >= 0);
      expect(stringsThatMayMatch(profile, pattern)).toEqual(expect.arrayContaining(matching));
    }),
  );
});

it("finds a match wherever it lies around the end of a slice", () => {
  for (let length = SLICE_BYTES - 64; length < SLICE_BYTES + 16; length++) {
    const profile = profileOf(["a".repeat(length), "Accessor"]);
    expect(stringsThatMayMatch(profile, pattern).map((index) => profile.text(index))).toContain("Accessor");
  }
});

it("leaves out the strings that are not near a match", () => {
  const profile = profileOf(["runtime.goexit", "shop.Order$1.invokeLater", "runtime.main"]);
  const found = stringsThatMayMatch(profile, pattern).map((index) => profile.text(index));
  expect(found).toEqual(["shop.Order$1.invokeLater"]);
});
