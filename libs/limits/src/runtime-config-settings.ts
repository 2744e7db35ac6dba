import { defineSettings, setting, type SettingsOf } from "@hearth/config";

export type RuntimeConfigSettings = SettingsOf<typeof runtimeConfigSettings>;

export const runtimeConfigSettings = defineSettings(
  "Overrides at run time",
  {
    files: setting.list({
      flag: "runtime-config.file",
      default: [],
      category: "basic",
      doc: "YAML files with limits per tenant. They are merged from left to right and reloaded while the process runs.",
    }),
    reloadPeriodMs: setting.durationMs({
      flag: "runtime-config.reload-period",
      yaml: "runtime_config.period",
      default: "10s",
      min: "1ms",
      doc: "How often the files of -runtime-config.file are reloaded.",
    }),
  },
  ({ files }) =>
    files
      .filter((file) => /^https?:/u.test(file))
      .map((file) => `-runtime-config.file must name files, not ${file}: URLs are not supported yet`),
);
