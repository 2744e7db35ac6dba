import { defineSettings, setting } from "../setting.ts";

export const tracingSettings = defineSettings("Tracing", {
  enabled: setting.bool({
    flag: "tracing.enabled",
    default: true,
    category: "basic",
    doc: "Send OpenTelemetry spans if the standard OTEL_… variables define where, such as OTEL_EXPORTER_OTLP_ENDPOINT.",
  }),
});
