import type { IngestionLimit, RelabelRule } from "@hearth/limits";

import { NOW_MS } from "./fakes.ts";

/** Creates a quota that the whole tenant or one usage group has used up. */
export function quota(reached: "tenant" | { readonly group: string }): IngestionLimit {
  return {
    period_type: "day",
    period_limit_mb: 1,
    limit_reset_time: NOW_MS / 1000 + 3600,
    limit_reached: reached === "tenant",
    sampling: { num_requests: 0, period: "1m" },
    usage_groups:
      reached === "tenant" ? {} : { [reached.group]: { period_limit_mb: 1, limit_reached: true } },
  };
}

/** Creates a relabeling rule, with the defaults that Prometheus has. */
export function relabelRule(rule: Partial<RelabelRule>): RelabelRule {
  return {
    action: "replace",
    source_labels: [],
    regex: "(.*)",
    separator: ";",
    modulus: 0,
    target_label: "",
    replacement: "$1",
    ...rule,
  };
}
