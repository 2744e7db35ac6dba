import { expect, it } from "@jest/globals";

import { ownShareOf } from "./own-share.ts";

it.each([
  { name: "all pairs are listed", own: 70, other: 30, self: 20, text: "70.0%" },
  { name: "some pairs are not listed", own: 60, other: 30, self: 20, text: "at least 60.0%" },
  { name: "the listed pairs have less than the self values", own: 84, other: 0, self: 100, text: "100%" },
])("the share of own code is $text if $name", ({ own, other, self, text }) => {
  const calls = [
    { caller: "main.a", callee: "", owner: "own", value: own },
    { caller: "", callee: "runtime.gc", owner: "runtime", value: other },
  ] as const;
  const selfByOwner = { own: self, library: 0, standard: 0, runtime: 100 - self };
  expect(ownShareOf({ calls: [...calls], total: 100, selfByOwner }).text).toBe(text);
});
