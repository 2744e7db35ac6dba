import { describe, expect, it } from "@jest/globals";
import { writableBlockFormat } from "../../src/leader/block-format.ts";

describe("the block format that writers may use", () => {
  it.each([
    { name: "all support the newest", maxBlockFormat: 3, commandVersion: 8, readers: 3, want: 3 },
    { name: "a reader is old", maxBlockFormat: 3, commandVersion: 8, readers: 2, want: 2 },
    { name: "a metastore node is old", maxBlockFormat: 3, commandVersion: 6, readers: 3, want: 2 },
    { name: "the readers are not known", maxBlockFormat: 3, commandVersion: 8, readers: undefined, want: 0 },
    { name: "the operator holds it back", maxBlockFormat: 2, commandVersion: 8, readers: undefined, want: 2 },
  ])("is $want if $name", ({ want, maxBlockFormat, ...support }) => {
    expect(writableBlockFormat({ maxBlockFormat }, support)).toBe(want);
  });
});
