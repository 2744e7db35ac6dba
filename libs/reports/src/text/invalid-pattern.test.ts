import { parseSelector } from "@hearth/labels";
import { expect, it } from "@jest/globals";

import { describeInvalidPattern } from "./invalid-pattern.ts";

/** The wording comes from the server's own parser, so that this test notices if it changes. */
function rejectionOf(selector: string): string {
  try {
    parseSelector(selector);
    return "";
  } catch (error) {
    return `parsing label selector ${JSON.stringify(selector)}: ${(error as Error).message}`;
  }
}

it.each([
  ["web(", /: missing closing \) in "web\("; to match a character/u],
  ["[a", /: missing closing \] in "\[a"; to match a character/u],
  ["*web", /repetition operator in "\*"; write \.\* for any text$/u],
  ["(?!web)", /; lookahead and lookbehind are not supported/u],
  ["(?<=web)", /; lookahead and lookbehind are not supported/u],
])("the invalid pattern %s is explained", (pattern, want) => {
  const text = describeInvalidPattern(rejectionOf(`{pod=~"${pattern}"}`));
  expect(text).toMatch(/^a filter has an invalid regular expression: /u);
  expect(text).toMatch(want);
});

it("other errors keep their message", () => {
  expect(describeInvalidPattern(rejectionOf("{pod=a}"))).toBeUndefined();
});
