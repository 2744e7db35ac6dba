import { settingsObject, type RenderMode } from "@hearth/config";
import { stringify } from "yaml";
import { limitsSettings, type TenantLimits } from "./limits-schema.ts";

/**
 * Renders the YAML for `/runtime_config`, which shows the limits of every tenant that has
 * overrides. In `diff` mode, it includes only the values that differ from the built-in defaults.
 */
export function renderOverrides(
  overridden: ReadonlyMap<string, TenantLimits>,
  mode: Exclude<RenderMode, "default">,
): string {
  const tenants = [...overridden].map(([tenant, limits]) => {
    const { limits: shown = {} } = settingsObject({ limits: limitsSettings }, { limits }, mode);
    return [tenant, shown] as const;
  });
  return stringify({ overrides: Object.fromEntries(tenants) }, { lineWidth: 0 });
}
