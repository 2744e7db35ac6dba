import type { CommandResult } from "./command-result.ts";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";

export const REMEMBERED_RESULTS = 10_000;

/**
 * A command result that we store in order to give a retry the same response. Only block
 * registrations need this, because all other commands are safe to repeat.
 */
export type RememberedResult = Extract<CommandResult, { readonly type: "blocks-added" | "rejected" }>;

/** The numeric code that represents each result type in the state digest. */
export const RESULT: Readonly<Record<RememberedResult["type"], number>> = { "blocks-added": 1, rejected: 2 };

export interface AppliedResult {
  /** The 16-byte request ID, stored as a Latin-1 string. */
  readonly requestId: string;
  /**
   * The CRC-32 of the command's body. A command counts as a retry only if both its request ID and
   * this checksum match.
   */
  readonly bodyCrc: number;
  readonly result: RememberedResult;
}

/**
 * Stores the results of the last {@link REMEMBERED_RESULTS} registrations, so that a client that
 * lost a response can retry and get the same result. The oldest results are evicted first. A retry
 * that arrives after eviction is applied again, so commands must still be idempotent. Packed
 * registrations rely on that alone.
 */
export class AppliedResults {
  /** The results, keyed by request ID, in the order in which their commands were applied. */
  readonly #byRequest = new Map<string, AppliedResult>();
  /**
   * Yields the oldest result. A new iterator would first have to skip all the entries that were
   * deleted since the map last reorganized itself.
   */
  readonly #oldest = this.#byRequest.values();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();

  /** An order-independent digest of all stored results. */
  get digest(): HashWords {
    return this.#digest;
  }

  find(requestId: string, bodyCrc: number): RememberedResult | undefined {
    const known = this.#byRequest.get(requestId);
    return known?.bodyCrc === bodyCrc ? known.result : undefined;
  }

  remember(applied: AppliedResult): void {
    this.#forget(this.#byRequest.get(applied.requestId));
    this.#byRequest.set(applied.requestId, applied);
    this.#digest.add(hashResult(this.#hash, applied));
    if (this.#byRequest.size <= REMEMBERED_RESULTS) return;
    this.#forget(this.#oldest.next().value);
  }

  /** Returns all stored results, in the order their commands were applied. */
  all(): AppliedResult[] {
    return [...this.#byRequest.values()];
  }

  #forget(applied: AppliedResult | undefined): void {
    if (!applied) return;
    this.#byRequest.delete(applied.requestId);
    this.#digest.subtract(hashResult(this.#hash, applied));
  }
}

function hashResult(hash: ElementHash, { requestId, bodyCrc, result }: AppliedResult): HashWords {
  hash.begin(ELEMENT.result).text(requestId).word(bodyCrc).word(RESULT[result.type]);
  if (result.type === "rejected") hash.text(result.reason);
  if (result.type === "blocks-added") {
    for (const { block, reason } of result.refusals) hash.text(block).text(reason);
  }
  return hash.end();
}
