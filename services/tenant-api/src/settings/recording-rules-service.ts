import type { ServiceImpl } from "@connectrpc/connect";
import { NotFoundError } from "@hearth/errors";
import { briefQuote } from "@hearth/labels";
import type { RecordingRulesService } from "@hearth/proto/settings/v1";
import { singleTenant } from "@hearth/rpc";
import type { Random } from "@hearth/runtime";
import { parseRule, storedRules, withRule, type RecordingRule } from "@hearth/tenant-config/rules";
import type { TenantStoreDeps } from "@hearth/tenant-config/store";

const ID_LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const ID_LENGTH = 10;

export interface RecordingRulesDeps extends TenantStoreDeps {
  readonly maxRulesOf: (tenant: string) => number;
}

export function recordingRulesService(deps: RecordingRulesDeps): ServiceImpl<typeof RecordingRulesService> {
  const document = storedRules(deps);
  return {
    async listRecordingRules(_, context) {
      return { rules: (await document.read(singleTenant(context), context.signal)).map(toMessage) };
    },
    async getRecordingRule({ id }, context) {
      return { rule: toMessage(findRule(await document.read(singleTenant(context), context.signal), id)) };
    },
    async upsertRecordingRule(request, context) {
      const tenant = singleTenant(context);
      const rule = parseRule({ ...request, id: request.id || randomId(deps.random) });
      const maxRules = deps.maxRulesOf(tenant);
      const rules = await document.update(tenant, (old) => withRule(old, rule, maxRules), context.signal);
      return { rule: toMessage(findRule(rules, rule.id)) };
    },
    async deleteRecordingRule({ id }, context) {
      const remove = (old: readonly RecordingRule[]) => old.toSpliced(old.indexOf(findRule(old, id)), 1);
      await document.update(singleTenant(context), remove, context.signal);
      return {};
    },
  };
}

function findRule(rules: readonly RecordingRule[], id: string): RecordingRule {
  const rule = rules.find((each) => each.id === id);
  if (rule === undefined) throw new NotFoundError(`recording rule not found: id=${briefQuote(id)}`);
  return rule;
}

function randomId(random: Random): string {
  return Array.from(
    random.fill(new Uint8Array(ID_LENGTH)),
    (byte) => ID_LETTERS[byte % ID_LETTERS.length],
  ).join("");
}

function toMessage({ generation, functionName, ...rule }: RecordingRule) {
  return {
    ...rule,
    generation: BigInt(generation),
    ...(functionName !== undefined && { stacktraceFilter: { functionName: { functionName } } }),
  };
}
