import { describe, expect, it } from "@jest/globals";

import { commandVersion } from "./command-version.ts";

describe("the version in which a leader writes commands", () => {
  it.each<{ name: string; own?: [number, number]; others: (number | undefined)[]; want: number }>([
    { name: "its newest if it has no peers", others: [], want: 3 },
    { name: "its newest if all members know it", others: [3, 3], want: 3 },
    { name: "its newest if the others have newer ones", others: [4, 5], want: 3 },
    { name: "that of the oldest member", others: [3, 2], want: 2 },
    { name: "its oldest if a member's version is unknown", others: [3, undefined], want: 1 },
    { name: "its oldest if a member is too old", own: [2, 3], others: [3, 1], want: 2 },
    { name: "the only one that it can write", own: [1, 1], others: [undefined, 1, 2], want: 1 },
  ])("is $name", ({ own = [1, 3], others, want }) => {
    const [oldest, newest] = own;
    expect(commandVersion({ oldest, newest }, others)).toBe(want);
  });
});
