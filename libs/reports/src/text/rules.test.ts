import { expect, it } from "@jest/globals";

import { overlappingRule, ruleMatchers } from "./rules.ts";

const ruleOf = (selector: string, more = {}) => ({
  metricName: "profiles_recorded_cpu",
  matchers: ruleMatchers("a:b:c:d:e", selector),
  externalLabels: [{ name: "team", value: "a" }],
  ...more,
});
const SHOP = '{service_name="shop",pod="a"}';

it.each([
  { name: "the same rule", rule: ruleOf(SHOP), want: true },
  { name: "other groups", rule: ruleOf(SHOP, { groupBy: ["region"] }), want: true },
  { name: "the whole service", rule: ruleOf('{service_name="shop"}'), want: true },
  { name: "all services", rule: ruleOf("{}"), want: true },
  { name: "a pattern", rule: ruleOf('{pod=~"a|b"}'), want: true },
  { name: "all but another pod", rule: ruleOf('{pod!="b"}'), want: true },
  {
    name: "spaces around the name",
    rule: ruleOf(SHOP, { metricName: " profiles_recorded_cpu" }),
    want: true,
  },
  { name: "another name", rule: ruleOf(SHOP, { metricName: "profiles_recorded_x" }), want: false },
  { name: "another service", rule: ruleOf('{service_name="till"}'), want: false },
  { name: "all other pods", rule: ruleOf('{pod!="a"}'), want: false },
  {
    name: "another label",
    rule: ruleOf(SHOP, { externalLabels: [{ name: "team", value: "b" }] }),
    want: false,
  },
])("a rule overlaps one with $name: $want", ({ rule, want }) => {
  expect(overlappingRule(rule, { rules: [{ rule: ruleOf(SHOP) }] }) !== undefined).toBe(want);
});
