import { readFileSync } from "node:fs";

import { expect, it } from "@jest/globals";

import { isCodeChange, isRegression, isUndecided, meaningOf, VERDICTS } from "./verdicts.ts";

const verdicts = Object.keys(VERDICTS);

it.each([
  { name: "regressions", holds: isRegression, want: ["slower", "leak"] },
  { name: "changes of the code", holds: isCodeChange, want: ["slower", "leak", "faster"] },
  { name: "undecided", holds: isUndecided, want: ["unclear", "too_early"] },
])("$want are $name", ({ holds, want }) => {
  expect(verdicts.filter((verdict) => holds({ verdict }))).toEqual(want);
});

it.each(verdicts)("%s has an alert exactly if it is a regression", (verdict) => {
  expect(meaningOf({ verdict }).alert !== null).toBe(isRegression({ verdict }));
});

it.each([undefined, { verdict: "newer" }, { verdict: "constructor" }])("%j is undecided", (finding) => {
  expect(isUndecided(finding)).toBe(true);
});

it.each([
  { path: "docs/concepts/findings.md", quote: "`" },
  { path: "proto/hearth/v1/findings.proto", quote: '"' },
])("$path explains every verdict", ({ path, quote }) => {
  const text = readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
  expect(verdicts.filter((verdict) => !text.includes(quote + verdict + quote))).toEqual([]);
});
