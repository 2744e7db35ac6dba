import { hash } from "node:crypto";
import { InvalidArgumentError } from "@hearth/errors";
import * as z from "zod";

import { parseRule, type RecordingRule } from "./recording-rule.ts";

const ID_LENGTH = 10;

/**
 * A static rule is a recording rule from the configuration, not from the API. It has the fields of
 * `settings.v1.RecordingRule`, spelled as in the proto file.
 */
const staticRule = z.strictObject({
  id: z.string().max(100).optional(),
  metric_name: z.string(),
  matchers: z.array(z.string()),
  group_by: z.array(z.string()).nullish(),
  external_labels: z.array(z.strictObject({ name: z.string(), value: z.string() })).nullish(),
  stacktrace_filter: z
    .strictObject({
      function_name: z.strictObject({
        function_name: z.string(),
        // The only value of the enum `MetricType`, by number or by name.
        metric_type: z.literal([0, "TOTAL"]).optional(),
      }),
    })
    .nullish(),
  // The server derives these fields, but a rule that was copied from the API has them.
  profile_type: z.string().optional(),
  generation: z.int().optional(),
  provisioned: z.boolean().optional(),
});

export type StaticRule = z.infer<typeof staticRule>;

/** The schema of the limit `recording_rules`. */
export const staticRuleList = z
  .array(staticRule)
  .superRefine((rules, context) => {
    const ids = new Set<string>();
    for (const [index, rule] of rules.entries()) {
      try {
        const { id } = parseStaticRule(rule);
        if (ids.has(id)) throw new InvalidArgumentError("an earlier rule is the same, or has the same id");
        ids.add(id);
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
        context.addIssue({ code: "custom", path: [index], message: error.message });
      }
    }
  })
  .nullable();

/**
 * Converts a rule from the configuration. Without an ID, it gets one that follows from its content,
 * so that all processes agree on it.
 *
 * @throws {InvalidArgumentError} if the rule is invalid.
 */
export function parseStaticRule(given: StaticRule): RecordingRule {
  const functionName = given.stacktrace_filter?.function_name.function_name;
  const content = {
    metricName: given.metric_name,
    matchers: given.matchers,
    groupBy: given.group_by ?? [],
    externalLabels: given.external_labels ?? [],
    stacktraceFilter: functionName === undefined ? undefined : { functionName: { functionName } },
  };
  const digest = hash("sha256", JSON.stringify(content), "buffer").subarray(0, ID_LENGTH);
  // One letter from a to z for each byte.
  const id = String.fromCodePoint(...digest.map((byte) => 97 + (byte % 26)));
  // Unlike the API, the configuration may use any characters in an ID.
  return { ...parseRule({ ...content, id, generation: 0n }), id: given.id || id, provisioned: true };
}
