import type { SourcePreference } from "./source-preference.ts";
import type { ClientQuery } from "./client-query.ts";

/**
 * The response header that carries query warnings. For gRPC calls, the warnings are also sent in
 * the trailers.
 */
export const WARNING_HEADER = "x-hearth-warning";

export const OVERFLOW_WARNING = "values were clamped because their sum exceeds 2^63-1";

/**
 * The warning to send when recently stored profiles are missing from a result because the metastore
 * could not register them yet.
 */
export const UNREGISTERED_WARNING =
  "the newest profiles may be missing: the metastore is still catching up with the bucket, or cannot write (see its /ready); they will appear by themselves";

/** Collects the warnings for one call. */
export class QueryWarnings {
  readonly #texts = new Set<string>();

  /**
   * Adds a warning. Duplicates are ignored.
   *
   * @param text - a single sentence. It must not reveal other tenants' names or data.
   */
  add(text: string): void {
    this.#texts.add(text);
  }

  has(text: string): boolean {
    return this.#texts.has(text);
  }

  /** Warns that parts of the request had no effect, unless `names` is empty. */
  addIgnored(kind: "unknown fields" | "fields" | "parameters", names: readonly string[]): void {
    if (names.length > 0) this.add(`these ${kind} of the query were ignored: ${names.join(", ")}`);
  }

  /**
   * The value for {@link WARNING_HEADER}, or undefined if there are no warnings. Any character that
   * is not printable ASCII is replaced with `?`.
   */
  get header(): string | undefined {
    if (this.#texts.size === 0) return undefined;
    return [...this.#texts].join("; ").replaceAll(/[^\x20-\x7e]/gu, "?");
  }
}

/**
 * The per-request state that is passed through a query: the abort signal and the warnings to return
 * to the caller.
 */
export interface QueryContext {
  /** A signal that is aborted when the caller disconnects or the request deadline passes. */
  readonly signal: AbortSignal;
  readonly warnings: QueryWarnings;
  /** If present, it collects which index of a debug file named the frames of each binary. */
  readonly usedIndexes?: Map<string, string> | undefined;
  /** If present, eBPF profiles are left out where another source has recorded the same program. */
  readonly sources?: SourcePreference | undefined;
  /** Options such as accuracy, which only clients' calls have. Without them, all data is read. */
  readonly clientQuery?: ClientQuery | undefined;
  /**
   * Work without a `clientQuery` adds its plans here, to be explained to the call that started it.
   */
  readonly plans?: ClientQuery["plans"];
}
