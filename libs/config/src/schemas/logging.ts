import { defineSettings, setting } from "../setting.ts";

export const loggingSettings = defineSettings("Logging", {
  level: setting.choice({
    flag: "log.level",
    yaml: "server.log_level",
    oneOf: ["debug", "info", "warn", "error"],
    default: "info",
    category: "basic",
    doc: "Minimum severity of log messages: debug, info, warn or error.",
  }),
  format: setting.choice({
    flag: "log.format",
    yaml: "server.log_format",
    oneOf: ["logfmt", "json"],
    default: "logfmt",
    category: "basic",
    doc: "Format of log lines on standard error: logfmt or json.",
  }),
});
