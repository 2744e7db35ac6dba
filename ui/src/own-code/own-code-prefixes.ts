import type { SettingsService } from "@hearth/proto/settings/v1";

import { createClient } from "../api/client.ts";
import { may, useConfig } from "../api/config.ts";
import { invalidateQueries, useQuery } from "../api/use-query.ts";

const SETTING_NAME = "hearth.own-code-prefixes";

const settings = createClient<typeof SettingsService>("settings.v1.SettingsService");

/**
 * Returns the package and path prefixes that tell the tenant's own code from libraries, or
 * undefined if they are not available, for example because no tenant is chosen. Local files can be
 * analyzed without prefixes.
 */
export function useOwnCodePrefixes(): readonly string[] | undefined {
  return useQuery(useConfig().tenant && may("read") ? ["own-code prefixes"] : undefined, fetchPrefixes).data;
}

/** Adds a prefix to the tenant's own code, or takes it out, and leaves all other code as it is. */
export async function setOwnCode(prefix: string, isOwn: boolean): Promise<void> {
  // `+` marks a prefix as own code, and `-` as foreign. The longest match wins, so we drop the
  // entries that say the opposite about this code or a part of it.
  const kept = (await fetchPrefixes()).filter(
    (entry) => entry.startsWith("-") !== isOwn || !entry.replace(/^[+-]/u, "").startsWith(prefix),
  );
  await saveOwnCodePrefixes([...new Set([...kept, (isOwn ? "+" : "-") + prefix])]);
}

/** Stores the prefixes for the whole tenant, and reloads the data on the screen. */
export async function saveOwnCodePrefixes(prefixes: readonly string[]): Promise<void> {
  await settings("set", { setting: { name: SETTING_NAME, value: JSON.stringify(prefixes) } });
  invalidateQueries();
}

async function fetchPrefixes(signal?: AbortSignal): Promise<string[]> {
  const stored = (await settings("get", {}, signal)).settings?.find(({ name }) => name === SETTING_NAME);
  return (JSON.parse(stored?.value || "[]") as unknown[]).filter((prefix) => typeof prefix === "string");
}
