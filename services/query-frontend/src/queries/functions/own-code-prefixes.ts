import { deadline, throwIfAborted, untilAborted } from "@hearth/runtime";

import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";

const SETTING = "hearth.own-code-prefixes";

/** The number of prefixes is limited, because every function name is compared with each one. */
const MAX_PREFIXES = 200;
/** The length is limited, because the main thread parses each tenant's setting on every call. */
const MAX_SETTING_LENGTH = 32_768;
const MAX_TENANTS = 20;
const TIMEOUT_MS = 2000;

/**
 * Returns the name prefixes that the queried tenants have configured to identify their own code. If
 * the setting is unusable, we ignore it and add a warning instead of failing the call.
 */
export async function fetchOwnCodePrefixes(frontend: QueryFrontend, call: MergeCall): Promise<string[]> {
  using limit = deadline(TIMEOUT_MS, frontend.clock, call.signal);
  const ignore = (reason: string): string[] => {
    call.warnings.add(`the setting ${SETTING} was ignored: ${reason}`);
    return [];
  };
  if (call.tenants.length > MAX_TENANTS) return ignore(`the query spans more than ${MAX_TENANTS} tenants`);
  try {
    const reads = call.tenants.map((tenant) => frontend.tenantSetting(tenant, SETTING, limit.signal));
    const values = await untilAborted(Promise.all(reads), limit.signal);
    const prefixes = values.flatMap(
      (value) =>
        parse(value || "[]") ??
        ignore(
          `expected a JSON array of at most ${MAX_PREFIXES} strings and ${MAX_SETTING_LENGTH} characters`,
        ),
    );
    return [...new Set(prefixes)];
  } catch {
    throwIfAborted(call.signal);
    return ignore("the query frontend cannot read it from the bucket");
  }
}

function parse(json: string): string[] | undefined {
  if (json.length > MAX_SETTING_LENGTH) return undefined;
  try {
    const list: unknown = JSON.parse(json);
    const isValid =
      Array.isArray(list) && list.length <= MAX_PREFIXES && list.every((item) => typeof item === "string");
    return isValid ? list.filter((prefix) => prefix !== "") : undefined;
  } catch {
    return undefined;
  }
}
