import { expect, it } from "@jest/globals";

import { errorExcerpt } from "./error-excerpt.ts";

const URL_WITH_KEYS = new URL(
  "https://ann:pass%40word@mimir/hooks/T0123456789/write?key=canary%2B1234&barekey",
);
const HEADERS = { authorization: `Basic ${btoa("bob:hunter2")}`, "x-key": "Bearer abc.defghi" };

it.each([
  ["out of order sample\n", "out of order sample"],
  [
    "no backend for /hooks/T0123456789/write?key=canary%2B1234&barekey",
    "no backend for /hooks/***/write?key=***&***",
  ],
  ["canary+1234, canary&#43;1234", "***, ***&#43;***"],
  ["ann:pass@word, bob:hunter2", "***:***, ***:***"],
  [`${HEADERS.authorization} abc.defghi`, "*** abc.***"],
  [`${"x".repeat(96)}canary+1234`, `${"x".repeat(96)}***`],
])("turns the response %j into %j", (text, want) => {
  expect(errorExcerpt(text, URL_WITH_KEYS, HEADERS)).toBe(want);
});
