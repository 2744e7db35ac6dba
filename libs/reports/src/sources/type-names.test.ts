import { expect, it } from "@jest/globals";

import { chooseType, nameTypes } from "./type-names.ts";

it("names only the first of a thousand types, each so that it can be chosen", () => {
  const cpu = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
  const ids = [...Array.from({ length: 999 }, (_, n) => `x:t${n}:n:a:b`), cpu];
  const names = nameTypes(ids);
  expect([names[0], names[1], names.at(-1)]).toEqual(["cpu", "t0", "and 970 more"]);
  expect(chooseType("cpu", ids, "shop")).toBe(cpu);
  expect(chooseType("t998", ids, "shop")).toBe("x:t998:n:a:b");
});

const WAITING = [
  "wall:wall:nanoseconds:wall:nanoseconds",
  "block:delay:nanoseconds:contentions:count",
  "process_cpu:lock_time:nanoseconds:cpu:nanoseconds",
  "off_cpu:off_cpu:nanoseconds::",
  "mutex:contentions:count:contentions:count",
];

it.each([...WAITING.entries()])(
  "takes for `waiting` the type that sees the most waits: %d",
  (first, want) => {
    const ids = ["process_cpu:cpu:nanoseconds:cpu:nanoseconds", ...WAITING.slice(first).reverse()];
    expect(chooseType("waiting", ids, "shop")).toBe(want);
  },
);
