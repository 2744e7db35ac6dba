import { describe, expect, it } from "@jest/globals";

import { withoutGoShapes } from "./go-names.ts";

describe("withoutGoShapes", () => {
  it.each([
    { text: "main.Map[go.shape.int]", want: "main.Map" },
    { text: "main.Map[go.shape.int,go.shape.string].Get", want: "main.Map.Get" },
    { text: "a[go.shape.struct { X [2]int }].b[go.shape.*uint8].c", want: "a.b.c" },
    { text: "slices.Sort[[]int]", want: "slices.Sort[[]int]" },
    { text: "a[go.shape.int", want: "a[go.shape.int" },
    { text: "a[go.shape.int].b[go.shape.[]x", want: "a.b[go.shape.[]x" },
    { text: "größe[go.shape.int]", want: "größe" },
  ])("$text", ({ text, want }) => {
    expect(withoutGoShapes(text)).toBe(want);
  });
});
