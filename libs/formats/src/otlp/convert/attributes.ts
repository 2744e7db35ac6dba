import { senderOfHash, xxHash64 } from "@hearth/profile";
import type { OtlpAttribute, OtlpStrings } from "../export/otlp-export.ts";

/** An attribute with its string indexes resolved. */
export interface TextAttribute {
  readonly key: string;
  /**
   * The value as text, or an empty string if it cannot be used as a label value. Only strings and
   * integers can be used, either directly or as the only element of a list.
   */
  readonly value: string;
}

/**
 * Attribute keys and values are truncated to this length, which is far above any label limit.
 * Truncating bounds the work we do when many attributes or profiles refer to the same huge string.
 * The unit is bytes for entries in the string table, and characters for inline strings.
 */
const MAX_TEXT_LENGTH = 16_384;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const encoder = new TextEncoder();

/** Resolves attributes against the string table. Each string is decoded at most once. */
export class AttributeReader {
  readonly #strings: OtlpStrings;
  readonly #attributes: readonly OtlpAttribute[];
  readonly #texts = new Map<number, string>();
  readonly #hashes = new Map<string, bigint>();
  readonly #resolved: (TextAttribute | undefined)[];

  constructor(strings: OtlpStrings, attributes: readonly OtlpAttribute[]) {
    this.#strings = strings;
    this.#attributes = attributes;
    this.#resolved = Array.from({ length: attributes.length });
  }

  /** Number of entries in the attribute table. */
  get attributeCount(): number {
    return this.#attributes.length;
  }

  /**
   * Returns entry `index` of the string table, or `undefined` if the index is out of range. Entry 0
   * exists even in an empty table. Long strings are truncated to `MAX_TEXT_LENGTH` bytes.
   */
  text(index: number): string | undefined {
    if (index === 0 && this.#strings.count === 0) return "";
    const known = this.#texts.get(index);
    if (known !== undefined || index >= this.#strings.count) return known;
    const { bytes, offsets } = this.#strings;
    const start = offsets[index]!;
    const end = Math.min(offsets[index + 1]!, start + MAX_TEXT_LENGTH);
    const text = decoder.decode(bytes.subarray(start, end));
    this.#texts.set(index, text);
    return text;
  }

  /**
   * Returns entry `index` of the attribute table with its strings resolved. Returns `undefined` if
   * there is no such entry, or if the entry refers to a string that doesn't exist.
   */
  tableEntry(index: number): TextAttribute | undefined {
    const attribute = this.#attributes[index];
    if (attribute === undefined) return undefined;
    return (this.#resolved[index] ??= this.resolve(attribute));
  }

  /** Resolves an attribute's key and value, or returns `undefined` if a string is missing. */
  resolve({ key, keyIndex, value }: OtlpAttribute): TextAttribute | undefined {
    const keyText = key === "" ? this.text(keyIndex) : key;
    const valueText = typeof value === "number" ? this.text(value) : (value ?? "");
    if (keyText === undefined || valueText === undefined) return undefined;
    return { key: keyText.slice(0, MAX_TEXT_LENGTH), value: valueText.slice(0, MAX_TEXT_LENGTH) };
  }

  /** Returns a 16-byte hash of a list of attributes. */
  identityOf(attributes: readonly TextAttribute[]): Uint8Array {
    const hashes = attributes.flatMap(({ key, value }) => [this.hashOf(key), this.hashOf(value)]);
    const bytes = new Uint8Array(BigUint64Array.from(hashes).buffer);
    return new Uint8Array(BigUint64Array.of(xxHash64(bytes), xxHash64(bytes, 1n)).buffer);
  }

  /** Like `senderOf` in `@hearth/profile`, for attributes in any order. */
  senderOf(attributes: readonly TextAttribute[]): number {
    const sum = attributes.reduce(
      (all, { key, value }) => all + (this.hashOf(key) | 1n) * this.hashOf(value),
      0n,
    );
    return senderOfHash(sum);
  }

  /** Returns the hash of a string, and caches it for later calls. */
  hashOf(text: string): bigint {
    const known = this.#hashes.get(text);
    if (known !== undefined) return known;
    const hash = xxHash64(encoder.encode(text));
    this.#hashes.set(text, hash);
    return hash;
  }
}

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

/**
 * The attribute that names a pod's main container, which tells it from sidecars. The OpenTelemetry
 * Collector in our Helm chart copies it from the annotation
 * `kubectl.kubernetes.io/default-container`.
 */
export const MAIN_CONTAINER_KEY = "k8s.pod.default_container";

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
