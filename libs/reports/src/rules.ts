import { toJson } from "@bufbuild/protobuf";
import { parseFunctionName } from "@hearth/analysis";
import { AlreadyExistsError } from "@hearth/errors";
import { RulerService } from "@hearth/proto/hearth/v1";
import { RecordingRuleSchema, RecordingRulesService, type RecordingRule } from "@hearth/proto/settings/v1";

import { findFunction } from "./function-detail.ts";
import { paragraph, table, text, value, type Report } from "./report.ts";
import type { Server } from "./server.ts";
import { NoDataError, quote } from "./sources/errors.ts";
import { selectorFor, ServerSource, type Selection } from "./sources/server-source.ts";
import type { Json } from "./text/api.ts";
import {
  describeDelivery,
  describeRule,
  lastSuccessOf,
  METRIC_PREFIX,
  overlappingRule,
  ruleMatchers,
  ruleProblem,
  rulesProblem,
  suggestMetricName,
  type RuleStatuses,
} from "./text/rules.ts";

export interface NewRule extends Selection {
  /** The function's full name, or a short form of it unless `hasFullNames` is set. */
  readonly functionName: string | undefined;
  /**
   * Whether `type` is a full profile type ID and `functionName` a full name. Otherwise, both are
   * looked up in the stored profiles.
   */
  readonly hasFullNames: boolean;
  /** If it is empty, the server chooses the ID. */
  readonly id: string;
  /** The prefix `profiles_recorded_` may be left out. */
  readonly metricName: string | undefined;
  readonly groupBy: readonly string[];
  readonly externalLabels: { name: string; value: string }[];
}

/** Lists a tenant's recording rules. `problem` is null if none is failing or behind. */
export async function reportRules(
  server: Server,
): Promise<Report<RuleStatuses & { problem: string | null }>> {
  const statuses = await fetchStatuses(server);
  const { rules = [], nowMs } = statuses;
  const rows = rules.map((status) => ({
    cells: [
      value(status.rule?.id ?? ""),
      value(status.rule?.metricName ?? ""),
      status.state ?? "",
      lastSuccessOf(status, nowMs),
    ],
    ...(ruleProblem(status) !== "" && { tone: "more" as const }),
  }));
  const details = rules.map((status) => {
    const { rule = {} } = status;
    const problem = ruleProblem(status);
    const origin = rule.provisioned ? " It comes from the server’s configuration." : "";
    return {
      ...paragraph(`${describeRule(rule)}.${origin}${problem && ` Problem: ${problem}`}`),
      headline: text`${value(rule.id ?? "")}:`,
    };
  });
  const list =
    rows.length > 0
      ? [table("rule", ["ID", "Metric", "State", "Last success"], rows), ...details]
      : [paragraph("There are no recording rules.")];
  return {
    blocks: [...list, paragraph(describeDelivery(statuses), "quiet")],
    link: server.link("status"),
    data: { ...statuses, problem: rulesProblem(statuses) ?? null },
  };
}

/**
 * Stores a new recording rule.
 *
 * @throws {NoDataError} with the nearest names, if no profile has the type or the function.
 * @throws {AlreadyExistsError} if a rule has the same ID. Without an ID, also if one records the same
 *   metric from these profiles.
 */
export async function createRule(server: Server, wanted: NewRule): Promise<Report> {
  const { typeId, functionName } = await resolveNames(server, wanted);
  const metricName = wanted.metricName ?? suggestMetricName(typeId, functionName);
  const request = {
    id: wanted.id,
    metricName: metricName.startsWith(METRIC_PREFIX) ? metricName : METRIC_PREFIX + metricName,
    matchers: ruleMatchers(typeId, selectorFor(wanted.name)),
    groupBy: [...wanted.groupBy],
    externalLabels: wanted.externalLabels,
    ...(functionName !== undefined && { stacktraceFilter: { functionName: { functionName } } }),
  };
  const statuses = await fetchStatuses(server);
  if (statuses.rules?.some(({ rule }) => rule?.id === wanted.id))
    throw new AlreadyExistsError(
      `the rule ${quote(wanted.id)} already exists; delete it, or choose another ID`,
    );
  // A script that names its rules may add one before it deletes the one that it replaces.
  const other = wanted.id === "" && overlappingRule(request, statuses);
  if (other)
    throw new AlreadyExistsError(
      `the rule ${quote(other.id ?? "")} already records ${request.metricName}, and sums would count both; delete it, or choose another name with --metric`,
    );
  const response = await server.api.call(
    RecordingRulesService.method.upsertRecordingRule,
    request,
    server.signal,
  );
  const rule = toJson(RecordingRuleSchema, response.rule!) as Json<RecordingRule>;
  return {
    blocks: [
      {
        ...paragraph(text`It records ${value(request.metricName)}: ${describeRule(rule)}.`),
        headline: text`Created the rule ${value(rule.id ?? "")}.`,
      },
      paragraph(describeDelivery(statuses), statuses.isEnabled ? "quiet" : "more"),
    ],
    data: { rule, isEnabled: statuses.isEnabled },
  };
}

async function resolveNames(
  server: Server,
  wanted: NewRule,
): Promise<{ typeId: string; functionName: string | undefined }> {
  if (wanted.hasFullNames) return { typeId: wanted.type ?? "", functionName: wanted.functionName };
  const source = await ServerSource.open(server, wanted);
  const { functionName } = wanted;
  if (functionName === undefined) return { typeId: source.type.id, functionName };
  const { name } = (await findFunction(source, functionName)).found;
  // A rule is permanent, so a match of only a substring is not accepted.
  if (name !== functionName && !parseFunctionName(name).forms.includes(functionName))
    throw new NoDataError(
      `${quote(source.name)} has no function ${quote(functionName)}; did you mean ${quote(name)}?`,
    );
  return { typeId: source.type.id, functionName: name };
}

async function fetchStatuses({ api, signal }: Server): Promise<RuleStatuses> {
  const method = RulerService.method.listRuleStatuses;
  return toJson(method.output, await api.call(method, {}, signal), {
    alwaysEmitImplicit: true,
  }) as RuleStatuses;
}
