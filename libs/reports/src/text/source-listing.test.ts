import { expect, it } from "@jest/globals";

import { describeMismatch } from "./source-listing.ts";

const SOURCE = `package shop

func Price(next func()) {
	next()
	regexp.Compile(pattern)
}
func round() {
	count++
}
`;

function noteFor(functionName: string, line: number, callee: string): string | undefined {
  return describeMismatch(SOURCE, [{ line, total: 1, callees: [{ name: callee }] }], functionName);
}

it.each([
  ["a call on its line", "shop.Price", 5, "regexp.Compile"],
  ["a call through a variable", "shop.Price", 4, "shop.round"],
  ["a call that the compiler adds", "shop.Price", 4, "runtime.newobject"],
  ["a name that the compiler makes up", "shop/Cart.lambda$0", 4, ""],
  ["the first line of a Node.js function", "./a.js:Price:3", 3, "./b.js:Compile:1"],
])("accepts %s", (_, functionName, line, callee) => {
  expect(noteFor(functionName, line, callee)).toBeUndefined();
});

it.each([
  [1, "line 1 is not in Price"],
  [2, "line 2 has no code"],
  [4, "its calls are on other lines"],
  [8, "line 8 is not in Price"],
  [10, "it ends before line 10"],
])("notices a call that was in line %i: %s", (line, reason) => {
  expect(noteFor("shop.Price", line, "regexp.Compile")).toContain(reason);
});
