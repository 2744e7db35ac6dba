import { currentAddress, setParams } from "../address/router.ts";
import { readPreference, writePreference } from "../browser/preferences.ts";
import { Store, useStore } from "../browser/store.ts";
import { chosenTenant, request } from "./http.ts";
import type { UiConfig } from "./ui-config.ts";
import { invalidateQueries } from "./use-query.ts";

const config = new Store<UiConfig>({
  multitenancyEnabled: false,
  tenant: "",
  maxQueryLengthMs: 0,
  maxQueryLookbackMs: 0,
});

/** Returns the tenant and its limits. They are loaded before any view is shown. */
export function useConfig(): UiConfig {
  return useStore(config);
}

/**
 * Loads the configuration. The first request names no tenant, so a tenant in the response must have
 * been set by the server or a proxy. If the response has no tenant, we fall back to the tenant that
 * the link names, as that of an alert does, or else to the one that the user chose last time.
 */
export async function loadConfig(): Promise<UiConfig> {
  config.set(takePageConfig() ?? (await fetchConfig()));
  const wanted = takeLinkedTenant() ?? readPreference("tenant");
  if (!config.value.tenant && wanted) await chooseTenant(wanted).catch(() => undefined);
  return config.value;
}

/** @throws {ApiError} if the server rejects the name. The previous tenant then stays in use. */
export async function chooseTenant(tenant: string): Promise<void> {
  const next = await fetchConfig({ "X-Scope-OrgID": tenant });
  if (chosenTenant.value) invalidateQueries();
  chosenTenant.set(tenant);
  writePreference("tenant", tenant);
  config.set(next);
}

/** Returns the configuration that came with the page, but only once, because it can go stale. */
function takePageConfig(): UiConfig | undefined {
  const { dataset } = document.body;
  const json = dataset["config"];
  delete dataset["config"];
  return json ? (JSON.parse(json) as UiConfig) : undefined;
}

/** Removes the tenant from the URL, so that a reload does not undo the user's next choice. */
function takeLinkedTenant(): string | undefined {
  const { get } = currentAddress.value;
  if (!get("tenant")) return undefined;
  setParams({ tenant: "" }, { replace: true });
  return get("tenant");
}

async function fetchConfig(headers: HeadersInit = {}): Promise<UiConfig> {
  return (await request("ui/config", { headers })).json();
}
