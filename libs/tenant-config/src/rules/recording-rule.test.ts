import { create } from "@bufbuild/protobuf";
import { UpsertRecordingRuleRequestSchema } from "@hearth/proto/settings/v1";
import { expect, it } from "@jest/globals";

import { parseRule } from "./recording-rule.ts";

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
