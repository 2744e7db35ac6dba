/**
 * Selects which attributes become labels. High-cardinality attributes should be excluded, because
 * every distinct label set creates a new series.
 */
export interface AttributePolicy {
  /** Keys that never become labels. A key that ends in `*` excludes all keys with that prefix. */
  readonly excluded: readonly string[];
  /**
   * If set, only these sample attributes become labels. Attributes of resources and scopes are not
   * affected.
   */
  readonly onlyFromSamples?: readonly string[];
}

/**
 * The default policy excludes attributes with many distinct values, such as timestamps and the IDs
 * of threads, CPUs and processes. It also excludes span IDs, which are stored as links. No sample
 * values are lost, because samples that differ only in excluded attributes are summed.
 */
export const DEFAULT_ATTRIBUTE_POLICY: AttributePolicy = {
  excluded: [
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
  ],
};

export class AttributeFilter {
  readonly #excluded: ReadonlySet<string>;
  readonly #excludedPrefixes: readonly string[];
  readonly #onlyFromSamples: ReadonlySet<string> | undefined;

  constructor({ excluded, onlyFromSamples }: AttributePolicy) {
    this.#excluded = new Set(excluded);
    this.#excludedPrefixes = excluded
      .filter((key) => key.endsWith("*"))
      .map((pattern) => pattern.slice(0, -1));
    this.#onlyFromSamples = onlyFromSamples === undefined ? undefined : new Set(onlyFromSamples);
  }

  /** Whether an attribute of a resource or scope becomes a label. */
  keeps(key: string): boolean {
    // Skip empty keys, and label names that are reserved for the server.
    if (key === "" || key.startsWith("__") || key === "service_name") return false;
    return !this.#excluded.has(key) && !this.#excludedPrefixes.some((prefix) => key.startsWith(prefix));
  }

  /** Returns whether the sample attribute with the given key becomes a label. */
  keepsOfSample(key: string): boolean {
    return (this.#onlyFromSamples?.has(key) ?? true) && this.keeps(key);
  }
}
