import { request } from "./http.ts";
import type { ServedPages } from "./served-pages.ts";

export async function fetchServedPages(): Promise<ServedPages> {
  return (await request("ui/pages")).json();
}

/** Lists the tenants that have profiles, or none if the user may not see their names on this port. */
export async function fetchTenants(signal: AbortSignal): Promise<string[]> {
  // The list is served together with the compaction page, and needs the same role.
  if (!(await fetchServedPages()).operatorPaths.includes("compaction")) return [];
  return ((await (await request("ui/tenants", { signal })).json()) as { tenants: string[] }).tenants;
}
