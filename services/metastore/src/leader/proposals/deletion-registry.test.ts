import { describe, expect, it } from "@jest/globals";

import { patternsProblem } from "./deletion-registry.ts";

const deletion = (value: string) => ({
  matchers: [{ name: "service_name", operator: "=~" as const, value }],
});
const many = (value: string): ReturnType<typeof deletion>[] =>
  Array.from({ length: 1000 }, () => deletion(value));

describe("the regular expressions in a tenant's deletions", () => {
  it.each([
    { name: "a single complex one", request: "api-[0-9]+", inForce: [], isRejected: false },
    {
      name: "a simple one next to many complex ones",
      request: "api|web.*",
      inForce: many("[ab]+x"),
      isRejected: false,
    },
    {
      name: "a complex one next to many simple ones",
      request: "api-[0-9]+",
      inForce: many("api|web.*"),
      isRejected: false,
    },
    {
      name: "a complex one next to many complex ones",
      request: "[ab]+x",
      inForce: many("[ab]+x"),
      isRejected: true,
    },
    { name: "a single one that is too complex", request: "(.{0,99}b){9}", inForce: [], isRejected: true },
  ])("$name: rejected $isRejected", ({ request, inForce, isRejected }) => {
    expect(patternsProblem(deletion(request), inForce) !== undefined).toBe(isRejected);
  });
});
