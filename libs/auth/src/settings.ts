import { defineSettings, setting, type SettingsOf } from "@hearth/config";

export type AuthSettings = SettingsOf<typeof authSettings>;

export const authSettings = defineSettings("Authentication", {
  file: setting.string({
    flag: "auth.file",
    default: "",
    category: "basic",
    doc: "YAML file with tokens and their roles, as the command `token new` writes it. Setting it turns authentication on.",
  }),
  secretFile: setting.string({
    flag: "auth.secret-file",
    default: "",
    category: "basic",
    doc: "File with one random secret per line, shared by all processes. It protects browser sessions and calls between processes. The first secret is used, and all are accepted.",
  }),
  reloadPeriodMs: setting.durationMs({
    flag: "auth.reload-period",
    default: "10s",
    min: "10ms",
    doc: "How often to reread -auth.file and -auth.secret-file.",
  }),
});
