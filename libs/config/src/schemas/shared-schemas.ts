import { adminServerSettings, serverSettings } from "./server.ts";
import { processSettings } from "./process.ts";
import { storageSettings } from "./storage.ts";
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

const metricsSettings = defineSettings("Metrics", {
  maxTenants: setting.int({
    flag: "metrics.max-tenants",
    default: 500,
    min: 0,
    doc: "Number of tenants with their own series at /metrics, in order of appearance. All others are counted together as `other`. Each tenant adds about 16 KB to a scrape.",
  }),
});

const tracingSettings = defineSettings("Tracing", {
  enabled: setting.bool({
    flag: "tracing.enabled",
    default: true,
    category: "basic",
    doc: "Send OpenTelemetry spans if the standard OTEL_… variables define where, such as OTEL_EXPORTER_OTLP_ENDPOINT.",
  }),
});

/**
 * The schemas of the settings that all processes share. Service-specific schemas are added by the
 * code that assembles the process.
 */
export const sharedSchemas = {
  process: processSettings,
  server: serverSettings,
  adminServer: adminServerSettings,
  logging: loggingSettings,
  metrics: metricsSettings,
  tracing: tracingSettings,
  storage: storageSettings,
};
