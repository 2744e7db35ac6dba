import { expect, it } from "@jest/globals";
import { limitLabelValues } from "./limit-values.ts";

/** Limits sets of equal weight to one value. They are written as in `a=1,b=2 a=3`. */
function limited(text: string): string {
  const sets = text
    .split(" ")
    .map((set) =>
      Array.from(set.matchAll(/([^,]+)=([^,]+)/g), ([, name = "", value = ""]) => ({ name, value })),
    );
  const distinct = new Set(limitLabelValues(sets, 1, () => sets.map(() => 1)).sets);
  return Array.from(distinct, (set) => set.map(({ name, value }) => `${name}=${value}`).join()).join(" ");
}

it.each([
  { name: "adds up the sets of a value", sets: "a=1 a=2 a=2,b=1", want: "a=[other] a=2 a=2,b=1" },
  {
    name: "keeps the same samples for two IDs",
    sets: "a=1,b=9 a=2,b=8 a=3,b=7",
    want: "a=1,b=9 a=[other],b=[other]",
  },
  { name: "joins a sender's own overflow value", sets: "a=[other] a=1 a=2", want: "a=[other] a=1" },
])("the limit $name", ({ sets, want }) => {
  expect(limited(sets)).toBe(want);
});

it.each([
  "pod=1 pod=2",
  "version=1 version=2",
  "__name__=a __name__=b",
  "a=1,service_name=x a=2,service_name=y",
])("the limit leaves %s alone", (sets) => {
  expect(limited(sets)).toBe(sets);
});
