import { MAIN_CONTAINER_KEY } from "./service-name.ts";

/**
 * Selects which attributes become labels. High-cardinality attributes should be excluded, because
 * every distinct label set creates a new series. A pattern is a key, or a prefix followed by `*`.
 */
export interface AttributePolicy {
  /**
   * If not empty, only attributes that match these patterns become labels. A key that is listed in
   * full is also exempt from {@link DENIED_BY_DEFAULT}.
   */
  readonly allowed: readonly string[];
  /** Attributes that match these patterns never become labels, even if they are allowed. */
  readonly denied: readonly string[];
}

export const DEFAULT_ATTRIBUTE_POLICY: AttributePolicy = { allowed: [], denied: [] };

/**
 * Attributes that do not become labels by default. They have many distinct values, may contain
 * secrets, or are span and trace IDs, which are stored as links instead. No sample values are lost,
 * because samples that differ only in these attributes are summed.
 */
const DENIED_BY_DEFAULT = [
  "cpu.logical_number",
  "thread.id",
  "tid",
  "pid",
  "process.pid",
  "process.parent_pid",
  "process.vpid",
  "process.group_leader.pid",
  "process.session_leader.pid",
  "process.creation.time",
  "process.exit.time",
  "process.command_args",
  "process.command_line",
  "process.environment_variable.*",
  "timestamp",
  "profile_id",
  "profile.id",
  "span_id",
  "span.id",
  "trace_id",
  "trace.id",
  // Datadog's tracers set these pprof labels.
  "span id",
  "local root span id",
  "trace id",
  // Go's heap profiles have the size of the objects in this numeric pprof label.
  "bytes",
  MAIN_CONTAINER_KEY,
];

export class AttributeFilter {
  readonly #policy: AttributePolicy;
  readonly #isAllowed: (key: string) => boolean;
  readonly #isDenied: (key: string) => boolean;
  readonly #isDeniedByDefault = matcherOf(DENIED_BY_DEFAULT);

  constructor(policy: AttributePolicy) {
    this.#policy = policy;
    this.#isAllowed = matcherOf(policy.allowed.length === 0 ? ["*"] : policy.allowed);
    this.#isDenied = matcherOf(policy.denied);
  }

  /** Returns whether the attribute with the given key becomes a label. */
  keeps(key: string): boolean {
    // Skip empty keys, and label names that are reserved for the server.
    if (key === "" || key.startsWith("__") || key === "service_name") return false;
    if (this.#isDenied(key)) return false;
    return this.#isDeniedByDefault(key) ? this.#policy.allowed.includes(key) : this.#isAllowed(key);
  }
}

function matcherOf(patterns: readonly string[]): (key: string) => boolean {
  const keys = new Set(patterns);
  const prefixes = patterns.filter((pattern) => pattern.endsWith("*")).map((pattern) => pattern.slice(0, -1));
  return (key) => keys.has(key) || prefixes.some((prefix) => key.startsWith(prefix));
}
