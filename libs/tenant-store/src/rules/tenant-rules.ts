import { deadline } from "@hearth/runtime";

import { type TenantStoreDeps, VersionedDocument } from "../documents/versioned-document.ts";
import { storedRule, type RecordingRule } from "./recording-rule.ts";
import { announceChange, MAX_CHANGE_MS } from "./rule-watch.ts";
import { parseStaticRule, type StaticRule } from "./static-rules.ts";

export interface TenantRulesDeps extends TenantStoreDeps {
  /** Returns the tenant's limit `recording_rules`. */
  readonly staticRulesOf: (tenant: string) => readonly StaticRule[] | null;
}

/** The recording rules of all tenants: static ones from the configuration, and stored ones. */
export class TenantRules {
  readonly #deps: TenantRulesDeps;
  readonly #stored: VersionedDocument<RecordingRule>;
  /** Parsing compiles regular expressions, so it is done once for each version of the limits. */
  readonly #parsed = new WeakMap<readonly StaticRule[], readonly RecordingRule[]>();

  constructor(deps: TenantRulesDeps) {
    this.#deps = deps;
    this.#stored = new VersionedDocument("recording-rules", storedRule, deps);
  }

  staticRules(tenant: string): readonly RecordingRule[] {
    const given = this.#deps.staticRulesOf(tenant) ?? [];
    const rules = this.#parsed.get(given) ?? given.map(parseStaticRule);
    this.#parsed.set(given, rules);
    return rules;
  }

  /** Returns the static rules, followed by the stored rules that have other IDs. */
  async read(tenant: string, signal: AbortSignal): Promise<RecordingRule[]> {
    const stored = await this.#stored.read(tenant, signal);
    const fixed = this.staticRules(tenant);
    const fixedIds = new Set(fixed.map(({ id }) => id));
    return [...fixed, ...stored.filter(({ id }) => !fixedIds.has(id))];
  }

  /** Changes the stored rules as {@link VersionedDocument.update} does, and tells the rulers. */
  async update(
    tenant: string,
    change: (rules: readonly RecordingRule[]) => readonly RecordingRule[],
    signal: AbortSignal,
  ): Promise<readonly RecordingRule[]> {
    using limit = deadline(MAX_CHANGE_MS, this.#deps.clock, signal);
    await announceChange(this.#deps, limit.signal);
    return await this.#stored.update(tenant, change, limit.signal);
  }
}
