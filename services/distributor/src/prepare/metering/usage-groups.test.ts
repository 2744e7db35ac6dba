import { describe, expect, it } from "@jest/globals";
import { UsageGroups } from "./usage-groups.ts";

const labels = [
  { name: "namespace", value: "shop" },
  { name: "service_name", value: "cart" },
];

describe("UsageGroups", () => {
  it.each([
    { name: "the selector matches", groups: { a: '{namespace="shop"}' }, want: ["a"] },
    { name: "the selector does not match", groups: { a: '{namespace="bank"}' }, want: [] },
    { name: "several match", groups: { b: "{}", a: '{service_name=~"c.*"}' }, want: ["b", "a"] },
    { name: "one of two matchers fails", groups: { a: '{namespace="shop",service_name="x"}' }, want: [] },
    { name: "a missing label is excluded", groups: { a: '{pod!="x"}' }, want: [] },
    { name: "a missing label may be empty", groups: { a: '{pod=~".*"}' }, want: [] },
    { name: "another value is excluded", groups: { a: '{namespace!="bank"}' }, want: ["a"] },
    { name: "the name contains a label", groups: { "n/${labels.namespace}": "{}" }, want: ["n/shop"] },
    { name: "the name contains a missing label", groups: { "p/${labels.pod}": "{}" }, want: [] },
  ])("returns $want if $name", ({ groups, want }) => {
    expect(new UsageGroups(groups).of(labels).map(({ name }) => name)).toEqual(want);
  });

  it("keeps the configured names", () => {
    const groups = new UsageGroups({ "n/${labels.namespace}": "{}" });
    expect(groups.of(labels)).toEqual([{ name: "n/shop", configuredName: "n/${labels.namespace}" }]);
  });
});
