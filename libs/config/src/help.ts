import type { Catalog } from "./catalog.ts";
import { TARGETS } from "./schemas/process.ts";

/**
 * Describes the flags for `-help` (basic ones only) or `-help-all` (all of them), sorted by name.
 */
export function helpText(catalog: Catalog, which: "basic" | "all"): string {
  const flags = catalog.entries
    .map(({ setting }) => setting)
    .filter((setting) => setting.flag !== undefined && (which === "all" || setting.category === "basic"))
    .map((setting) => {
      const type = setting.kind.name === "bool" ? "" : ` ${setting.kind.name}`;
      const printed = setting.kind.print(setting.default);
      const byDefault = printed === "" || printed === "false" ? "" : ` (default ${printed})`;
      const category = which === "all" ? `[${setting.category}] ` : "";
      return {
        name: setting.flag ?? "",
        text: `  -${setting.flag}${type}\n    \t${category}${setting.doc}${byDefault}`,
      };
    });
  const actions = [
    { name: "help", text: "  -help\n    \tPrint the basic flags and exit." },
    { name: "help-all", text: "  -help-all\n    \tPrint all flags and exit." },
    { name: "modules", text: "  -modules\n    \tPrint the values of -target and exit." },
    { name: "version", text: "  -version\n    \tPrint the version and exit." },
  ];
  const sorted = [...flags, ...actions].sort((a, b) => (a.name < b.name ? -1 : 1));
  const more =
    which === "basic"
      ? "\n\nUse -help-all to see all flags. Each can also be set as an environment variable (HEARTH_…) or in -config.file."
      : "";
  return `Flags of the server:\n${sorted.map(({ text }) => text).join("\n")}${more}\n`;
}

/** Returns the output of `-modules`, which lists the valid values for `-target`, one per line. */
export function modulesText(): string {
  return `${TARGETS.map((target) => (target === "all" ? target : `${target} *`)).join("\n")}\n\nComponents marked with * are included in the target all.\n`;
}
