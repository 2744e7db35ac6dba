import { currentAddress, linkedTenant, setLinkedTenant } from "../address/router.ts";
import { readPreference, writePreference } from "../browser/preferences.ts";
import { Store, useStore } from "../browser/store.ts";
import { chosenTenant, request } from "./http.ts";
import { hasRole, session, tenantsWith } from "./session.ts";
import type { UiConfig, UiRole } from "./ui-responses.ts";
import { invalidateQueries } from "./use-query.ts";

const config = new Store<UiConfig>({
  multitenancyEnabled: false,
  tenant: "",
  maxQueryLengthMs: 0,
  maxQueryLookbackMs: 0,
});

/** Says that the link named another tenant than the one that the server or a proxy has set. */
export const tenantMismatch = new Store("");

/** Returns the tenant and its limits. They are loaded before any view is shown. */
export function useConfig(): UiConfig {
  return useStore(config);
}

/** Returns whether the user has `role` in the current tenant. Without authentication, all do. */
export function may(role: UiRole): boolean {
  return hasRole(role, config.value.tenant);
}

/**
 * Loads the configuration. The first request names no tenant, so a tenant in the response must have
 * been set by the server or a proxy. If the response has no tenant, we fall back to the tenant that
 * the URL names, or else to the one that the user chose last time, perhaps in another tab.
 * Afterwards, the URL names the tenant, so that a reload or a copy of it shows the same profiles.
 *
 * @param role - what the page needs. A user who has it in only one tenant doesn't have to choose.
 */
export async function loadConfig(role: UiRole): Promise<UiConfig> {
  config.set(takePageConfig() ?? (await fetchConfig(chosenTenant.value)));
  const { tenant } = config.value;
  const linked = linkedTenant();
  const offered = tenantsWith(role);
  // The last choice may have been made by somebody else who uses this browser.
  const last = readPreference("tenant") ?? "";
  const wanted = linked || (offered?.length === 1 ? offered[0] : hasRole(role, last) && last);
  // The server defaults to a user's only tenant, but a link to another tenant must not show it.
  if (wanted && (!tenant || (offered && linked && linked !== tenant)))
    await chooseTenant(wanted).catch(() => undefined);
  const shown = shownTenant();
  if (shown && linked && linked !== shown && !chosenTenant.value)
    tenantMismatch.set(`The link is for the tenant ${linked}, but you can only see ${shown}.`);
  if (shown) setLinkedTenant(shown);
  return config.value;
}

/** Switches the tenant when the URL does, as when the user goes back to before a switch. */
export function followLinkedTenant(): void {
  currentAddress.subscribe(() => {
    const [linked, shown] = [linkedTenant(), shownTenant()];
    if (!shown || linked === shown) return;
    if (!linked || !chosenTenant.value) return setLinkedTenant(shown);
    // The header changes at once, so that no query of the new URL goes to the previous tenant.
    chosenTenant.set(linked);
    invalidateQueries();
  });
}

/** @throws {ApiError} if the server rejects the name. The previous tenant then stays in use. */
export async function chooseTenant(tenant: string): Promise<void> {
  const next = await fetchConfig(tenant);
  if (chosenTenant.value) invalidateQueries();
  chosenTenant.set(tenant);
  writePreference("tenant", tenant);
  config.set(next);
  setLinkedTenant(tenant);
}

/** Returns the tenant that the URL must name, or "" if there is none yet or multi-tenancy is off. */
function shownTenant(): string {
  const { multitenancyEnabled, tenant } = config.value;
  return chosenTenant.value || (multitenancyEnabled ? tenant : "");
}

/** Returns the configuration that came with the page, but only once, because it can go stale. */
function takePageConfig(): UiConfig | undefined {
  const { dataset } = document.body;
  const json = dataset["config"];
  delete dataset["config"];
  return json ? (JSON.parse(json) as UiConfig) : undefined;
}

/** @param named - the tenant to ask for, or "" to let the server or a proxy decide. */
async function fetchConfig(named: string): Promise<UiConfig> {
  const tenant = named || (session.value?.tenant ?? "");
  // The limits need the role `read`, and only matter for queries.
  if (!hasRole("read", tenant)) return { ...config.value, tenant };
  return (await request("ui/config", { headers: named ? { "X-Scope-OrgID": named } : {} })).json();
}
