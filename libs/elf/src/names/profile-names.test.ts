import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { expect, it } from "@jest/globals";

import { DEMANGLER_FILE } from "./demangler.ts";
import { ProfileNames } from "./profile-names.ts";

const names = new ProfileNames(() => readFileSync(createRequire(import.meta.url).resolve(DEMANGLER_FILE)));

it.each([
  ["_ZN4shop5price17h1750949c47c0c154E", "shop::price"],
  ["_ZN4shop5price17h5dd831245f916d2cE.llvm.1234567", "shop::price"],
  ["_RNvCs1234_4shop5price.llvm.89", "shop::price"],
  ["__ZN4shop5priceIiEEvT_", "shop::price"],
  ["_Run", "_Run"],
  ["_Reader<T>", "_Reader<T>"],
  ["_Reader<T, U>.Map<V>", "_Reader<T, U>.Map<V>"],
  ["__Zone.part.1", "__Zone.part.1"],
])("shows %s as %s", (symbol, want) => {
  expect(names.demangler()(symbol)).toBe(want);
});

it("cuts a name where the index of a debug file does", () => {
  expect(names.demangler()(`_Z2000${"a".repeat(2000)}v`)).toBe("a".repeat(1024));
});

it("gives up on the new names of a request with crafted ones, but not on the next request", () => {
  const demangle = names.demangler();
  demangle("_Z3oldv");
  const crafted = Array.from({ length: 8 }, (_, index) => `_Z${"cvT_I".repeat(24)}${index}`);
  expect([...crafted, "_Z3oldv", "_Z5youngv"].map(demangle)).toEqual([...crafted, "old", "_Z5youngv"]);
  expect(names.demangler()("_Z5youngv")).toBe("young");
});
