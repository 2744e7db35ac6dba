import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { MeteringEvaluator, probabilityOf, UsageGroups, type MeteringRules } from "./usage-groups.ts";

const none: MeteringRules = {
  groups: {},
  probabilities: {},
  throttled: [],
  exhausted: [],
  keepStripped: false,
};
const groups = { web: '{namespace="shop"}', "n/${labels.namespace}": "{}" };
const shopLabels = [{ name: "namespace", value: "shop" }];

const evaluate = (rules: Partial<MeteringRules>, draw = 0.5) =>
  new MeteringEvaluator({ ...none, ...rules }).evaluate(shopLabels, draw);

describe("MeteringEvaluator", () => {
  it("keeps all profiles if there are no groups", () => {
    expect(evaluate({})).toEqual({ action: "keep", groups: [], throttledBy: [] });
  });

  it("returns the groups with labels filled in", () => {
    expect(evaluate({ groups })).toMatchObject({ action: "keep", groups: ["web", "n/shop"] });
  });

  it.each([
    { name: "in the sample", draw: 0.24, rules: {}, want: "keep" },
    { name: "outside the sample", draw: 0.25, rules: {}, want: "drop" },
    {
      name: "outside the sample, but totals are kept",
      draw: 0.25,
      rules: { keepStripped: true },
      want: "strip",
    },
    {
      name: "in a group that is kept completely",
      draw: 0.9999,
      rules: { probabilities: { web: 1 } },
      want: "keep",
    },
    {
      name: "in a group that is dropped completely",
      draw: 0,
      rules: { probabilities: { web: 0 } },
      want: "drop",
    },
    { name: "in no sampled group", draw: 0.99, rules: { probabilities: { db: 0 } }, want: "keep" },
  ])("samples profiles: $name", ({ draw, rules, want }) => {
    const sampled = { groups, probabilities: { web: 0.25 }, ...rules };
    expect(evaluate(sampled, draw).action).toBe(want);
  });

  it.each([
    { name: "by a plain name", throttled: ["web"], want: ["web"] },
    { name: "by an expanded name", throttled: ["n/shop"], want: ["n/shop"] },
    {
      name: "by a configured name",
      throttled: ["n/${labels.namespace}"],
      want: ["n/${labels.namespace}"],
    },
    {
      name: "by the expanded name if both are throttled",
      throttled: ["n/${labels.namespace}", "n/shop"],
      want: ["n/shop"],
    },
    { name: "none if other groups are throttled", throttled: ["n/bank", "db"], want: [] },
  ])("returns the groups above their quota: $name", ({ throttled, want }) => {
    expect(evaluate({ groups, throttled })).toMatchObject({ action: "keep", throttledBy: want });
  });

  it("rejects profiles of an exhausted group, whether they are in the sample or not", () => {
    const rules = { groups, throttled: ["web"], exhausted: ["web"], probabilities: { web: 0 } };
    expect(evaluate(rules, 0)).toMatchObject({ action: "reject", throttledBy: ["web"] });
  });
});

describe("probabilityOf", () => {
  const a = { name: "a", configuredName: "a" };
  const b = { name: "b", configuredName: "b" };
  const shop = { name: "n/shop", configuredName: "n/${labels.namespace}" };

  it.each([
    { name: "is 1 if no group has a probability", matched: [a, shop], probabilities: {}, want: 1 },
    { name: "is the lowest", matched: [a, b], probabilities: { a: 0.5, b: 0.1 }, want: 0.1 },
    { name: "can refer to an expanded name", matched: [shop], probabilities: { "n/shop": 0.3 }, want: 0.3 },
    {
      name: "prefers the expanded to the configured name",
      matched: [shop],
      probabilities: { "n/shop": 0.3, "n/${labels.namespace}": 0.2 },
      want: 0.3,
    },
    {
      name: "prefers groups without labels in their names",
      matched: [shop, a],
      probabilities: { a: 0.9, "n/${labels.namespace}": 0.2 },
      want: 0.9,
    },
    {
      name: "ignores properties of Object",
      matched: [{ name: "constructor", configuredName: "constructor" }],
      probabilities: {},
      want: 1,
    },
  ])("$name", ({ matched, probabilities, want }) => {
    expect(probabilityOf(matched, probabilities)).toBe(want);
  });

  it("does not depend on the order of the groups", () => {
    const anyGroup = fc.constantFrom(a, b, shop, {
      name: "n/bank",
      configuredName: "n/${labels.namespace}",
    });
    const anyProbability = fc.double({ min: 0, max: 1, noNaN: true });
    const anyName = fc.constantFrom("a", "b", "n/shop", "n/bank", "n/${labels.namespace}");
    fc.assert(
      fc.property(fc.array(anyGroup), fc.dictionary(anyName, anyProbability), (matched, probabilities) => {
        expect(probabilityOf(matched.toReversed(), probabilities)).toBe(
          probabilityOf(matched, probabilities),
        );
      }),
    );
  });
});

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
