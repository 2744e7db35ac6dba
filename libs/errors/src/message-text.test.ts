import { describe, expect, it } from "@jest/globals";

import { closest, shorten } from "./message-text.ts";

describe("shorten", () => {
  it.each([
    { name: "keeps a value of up to 100 characters", value: "a".repeat(100), want: "a".repeat(100) },
    {
      name: "truncates a longer value",
      value: "a".repeat(3000),
      want: `${"a".repeat(100)}… (3000 characters)`,
    },
    {
      name: "does not split a surrogate pair",
      value: `${"a".repeat(99)}😀😀`,
      want: `${"a".repeat(99)}… (103 characters)`,
    },
  ])("$name", ({ value, want }) => {
    expect(shorten(value)).toBe(want);
  });
});

it.each([
  ["regoin", "region"],
  ["pdo", "pod"],
  ["ue", "eu"],
  ["xy", undefined],
  ["e", undefined],
])("the closest name to %s is %s", (name, want) => {
  expect(closest(name, ["eu", "pod", "region"])).toBe(want);
});
