import {
  ObjectNotFoundError,
  parseTenantObjectKey,
  RULES_CHANGED_KEY,
  TENANTS_PREFIX,
  type ObjectStore,
} from "@hearth/object-store";
import { deadline } from "@hearth/runtime";

import { type TenantStoreDeps, VersionedDocument } from "../documents/versioned-document.ts";
import { storedRule, type RecordingRule } from "./recording-rule.ts";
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

/*
 * Lets rulers, which evaluate recording rules, find the tenants that have stored rules without
 * asking the bucket about each tenant. Every change of a rule first overwrites one shared object
 * with random bytes. A ruler polls only that object, and lists the tenants' objects when it starts
 * and after the bytes have changed.
 *
 * The announcement comes before the change, so that a crash between the two cannot hide a rule. A
 * ruler therefore keeps listing until the change has certainly been stored or abandoned.
 */

/** The time limit for announcing and storing a change. */
const MAX_CHANGE_MS = 60_000;
/** This leaves a margin for a write that reaches the bucket after its caller has timed out. */
const SETTLE_MS = 2 * MAX_CHANGE_MS;

export async function announceChange(deps: TenantStoreDeps, signal: AbortSignal): Promise<void> {
  const bucket = await deps.openObjectStore();
  await bucket.put(RULES_CHANGED_KEY, deps.random.fill(new Uint8Array(16)), {}, signal);
}

/** Finds the tenants whose stored rules have changed, usually with one request to the bucket. */
export class RuleWatch {
  readonly #deps: Pick<TenantStoreDeps, "openObjectStore" | "clock">;
  #announcement: string | undefined;
  /** A listing that starts after this monotonic time is the last one that is needed. */
  #settledMs: number | undefined;
  /** Identifies the version of each tenant's rules in the last listing. */
  #versions = new Map<string, string>();

  constructor(deps: Pick<TenantStoreDeps, "openObjectStore" | "clock">) {
    this.#deps = deps;
  }

  /**
   * Returns the tenants whose stored rules have changed since the last successful call. The first
   * call returns all tenants that have stored rules, or metric samples left from earlier rules.
   */
  async changedTenants(signal: AbortSignal): Promise<string[]> {
    const bucket = await this.#deps.openObjectStore();
    const announcement = await readAnnouncement(bucket, signal);
    const nowMs = this.#deps.clock.monotonicMs();
    if (announcement !== this.#announcement) this.#settledMs = nowMs + SETTLE_MS;
    this.#announcement = announcement;
    if (this.#settledMs === undefined) return [];
    const [before, after] = [this.#versions, await listVersions(bucket, signal)];
    this.#versions = after;
    if (nowMs >= this.#settledMs) this.#settledMs = undefined;
    return [...after.keys()].filter((tenant) => after.get(tenant) !== before.get(tenant));
  }
}

async function readAnnouncement(bucket: ObjectStore, signal: AbortSignal): Promise<string> {
  try {
    return Buffer.from(await bucket.get(RULES_CHANGED_KEY, signal)).toString("hex");
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return "";
    throw error;
  }
}

async function listVersions(bucket: ObjectStore, signal: AbortSignal): Promise<Map<string, string>> {
  const versions = new Map<string, string>();
  for await (const entry of bucket.list(TENANTS_PREFIX, {}, signal)) {
    if (entry.type !== "object") continue;
    const { tenant = "", folder } = parseTenantObjectKey(entry.key) ?? {};
    // The key contains a version number, and the newest version is listed last. Deleting a tenant
    // resets the numbers, so we add the modification time to tell equal keys apart.
    if (folder === "recording-rules") versions.set(tenant, `${entry.key} ${entry.modifiedUnixMs}`);
    else if (folder === "rule-samples" && !versions.has(tenant)) versions.set(tenant, "");
  }
  return versions;
}
