import { counter, gauge, type MetricRegistry } from "@hearth/telemetry";

export type AuthMetrics = ReturnType<typeof authMetrics>;

export function authMetrics(registry: MetricRegistry) {
  return registry.define({
    rejections: counter(
      "auth_rejections_total",
      "Requests that were rejected, by the reason and the role that they needed.",
      ["reason", "role"],
    ),
    anonymousRequests: counter(
      "auth_anonymous_requests_total",
      "Requests without credentials that were admitted by the rights of `anonymous`.",
      ["role"],
    ),
    tokenLastUse: gauge(
      "auth_token_last_used_timestamp_seconds",
      "When this process last accepted one of a token's hashes, or 0 if it never has.",
      ["token", "hash"],
    ),
    tokenExpiry: gauge(
      "auth_token_expiry_timestamp_seconds",
      "When a token expires. Tokens that never expire have no series.",
      ["token", "hash"],
    ),
  });
}

export function reloadMetrics(registry: MetricRegistry) {
  return registry.define({
    isValid: gauge(
      "auth_last_reload_successful",
      "1 if the file was valid when it was last read, otherwise 0.",
      ["file"],
    ),
  });
}

export function internalMetrics(registry: MetricRegistry) {
  return registry.define({
    rejections: counter(
      "auth_internal_rejections_total",
      "Calls on the internal ports that were rejected for their token, by this process (incoming) or by another (outgoing).",
      ["direction"],
    ),
  });
}
