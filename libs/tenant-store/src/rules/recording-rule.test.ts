import { create } from "@bufbuild/protobuf";
import { UpsertRecordingRuleRequestSchema } from "@hearth/proto/settings/v1";
import { expect, it } from "@jest/globals";

import { parseRule } from "./recording-rule.ts";
import { parseStaticRule, staticRuleList } from "./static-rules.ts";

it("limits the labels of a recording rule", () => {
  const request = create(UpsertRecordingRuleRequestSchema, {
    id: "a",
    metricName: "profiles_recorded_a",
    matchers: ['{__profile_type__="a"}'],
    groupBy: Array<string>(100).fill("a"),
  });
  expect(parseRule(request).groupBy).toHaveLength(100);
  expect(() => parseRule({ ...request, groupBy: [...request.groupBy, "b"] })).toThrow("the limit is 100");
});

const STATIC = { metric_name: "profiles_recorded_cpu", matchers: ['{__profile_type__="cpu"}'] };

it("gives a static rule without an ID one that never changes, because it is a label of its series", () => {
  expect(parseStaticRule(STATIC).id).toBe("jbrrsxmxbr");
  expect(parseStaticRule({ ...STATIC, group_by: ["pod"] }).id).not.toBe(parseStaticRule(STATIC).id);
  expect(parseStaticRule({ ...STATIC, id: "cpu-1" })).toMatchObject({ id: "cpu-1", provisioned: true });
});

it("accepts label names with dots in a rule's matchers and grouping", () => {
  const matchers = [...STATIC.matchers, '{k8s.namespace.name="shop"}'];
  expect(parseStaticRule({ ...STATIC, matchers, group_by: ["k8s.pod.name"] }).groupBy).toEqual([
    "k8s.pod.name",
  ]);
});

it.each([
  { rules: [{ ...STATIC, metric_name: "cpu" }], want: "must start with profiles_recorded_" },
  { rules: [{ ...STATIC, matchers: [] }], want: "__profile_type__" },
  { rules: [{ ...STATIC, groupby: [] }], want: "groupby" },
  { rules: [{ ...STATIC, group_by: ["a-b"] }], want: "must match" },
  { rules: [{ ...STATIC, group_by: ["a.b", "a_b"] }], want: "would both be recorded as" },
  {
    rules: [{ ...STATIC, group_by: ["a.b"], external_labels: [{ name: "a_b", value: "c" }] }],
    want: "would both",
  },
  { rules: [STATIC, STATIC], want: "the same id" },
])("rejects static rules with the message $want", ({ rules, want }) => {
  expect(staticRuleList.safeParse(rules).error?.message).toContain(want);
});
