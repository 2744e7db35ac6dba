import { seededRandom } from "@hearth/runtime";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { searchNames } from "./name-search.ts";

const LOCK = "sync.(*Mutex).Lock";
const MARSHAL = "encoding/json.Marshal";
const COMPILE = "regexp.MustCompile";
const LAMBDA = "Cart.lambda$buy$0";
const OR = "Flags::operator||";
const SORT = "slices.Sort[go.shape.int]";
const NAMES = [LOCK, MARSHAL, COMPILE, LAMBDA, OR, SORT, "json_marshal"];

describe("searchNames", () => {
  it.each([
    { search: "MUTEX|compile", want: [LOCK, COMPILE] },
    { search: "^REGEXP.*e$", want: [COMPILE] },
    { search: String.raw`\.(lock|marshal)$`, want: [LOCK, MARSHAL] },
    { search: "^(x|lock|y)$", want: [] },
    { search: "[)|x]p", want: [COMPILE] },
    { search: "(?-i)^[A-Z]", want: [LAMBDA, OR] },
    { search: ".*", want: NAMES },
    { search: "(*Mutex).Lock", want: [LOCK] },
    { search: String.raw`\(\*Mutex\)`, want: [LOCK] },
    { search: "(*Mutex).Lock|lambda$buy$0|^reg", want: [LOCK, COMPILE, LAMBDA] },
    { search: "Sort[go.shape.int]", want: [SORT] },
    { search: "json.Marshal", want: [MARSHAL] },
    { search: "operator||", want: [OR] },
    { search: "mutex|", want: [LOCK] },
    { search: "(", want: [LOCK] },
    { search: "\\", want: [] },
    { search: `${Array.from({ length: 150 }, (_, i) => `f${i}`).join("|")}|lock`, want: [LOCK] },
  ])("finds $want.length names with $search", ({ search, want }) => {
    const found = searchNames(NAMES, search);
    expect(NAMES.filter((_, index) => found[index])).toEqual(want);
  });

  it("finds every name that is pasted as it is", () => {
    const characters = String.raw`aB1,.*+?|\()[]{}^$<>:`.split("");
    const anyName = fc.string({ unit: fc.constantFrom(...characters), minLength: 1 });
    fc.assert(fc.property(anyName, (name) => searchNames([`x${name}y`], name)[0]));
  });

  it("does not backtrack", () => {
    expect(searchNames([`${"a".repeat(5000)}!`], "^(a+)+$")).toEqual([false]);
  });

  it("searches any number of names with an ordinary expression", () => {
    const names = Array.from({ length: 120_000 }, (_, i) => `example.com/shop/internal/cart.(*Cart).add${i}`);
    expect(searchNames(names, String.raw`cart.*add\d{6}$|^json`).filter(Boolean)).toHaveLength(20_000);
  });

  it.each([
    { name: "is huge once compiled", search: "((.{0,100}b){0,100}c){0,100}" },
    { name: "is huge only in sum", search: Array.from({ length: 20 }, (_, i) => `${i}.{999}`).join("|") },
    { name: "folds the case of all characters", search: String.raw`[\x{100}-\x{10ffff}]`.repeat(10) },
    { name: "needs a new state for each character", search: "a.{200}c" },
  ])("stops a pattern that $name", ({ search }) => {
    const bytes = seededRandom(1).fill(new Uint8Array(50_000));
    const name = Array.from(bytes, (byte) => "ab"[byte % 2]).join("");
    expect(() => searchNames([name], search)).toThrow("too complex");
  });
});
