import { timingSafeEqual } from "node:crypto";

import { type Clock, TokenBucket } from "@hearth/runtime";
import type { Logger, MetricRegistry } from "@hearth/telemetry";

import { internalMetrics } from "../observation/metrics.ts";
import type { Secrets } from "./secrets.ts";

export interface InternalTokenDeps {
  /** Undefined without `-auth.secret-file`. */
  readonly secrets: { readonly current: Secrets } | undefined;
  /** Whether a port without mutual TLS requires the token. If not, it is only sent. */
  readonly isRequired: boolean;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
  readonly registry: MetricRegistry;
}

/** Rejected callers retry many times per second, so the log gets only a sample. */
const LOG_RATE = { ratePerSecond: 0.1, burst: 3 };
/** How long a rejection counts as recent. Leaderless metastore nodes retry every few seconds. */
const RECENT_MS = 10_000;
const REMEDY = "give all processes the same -auth.secret-file";

type Direction = "incoming" | "outgoing";

const PROBLEMS: Readonly<Record<Direction, string>> = {
  incoming: "rejected a call without a valid internal token",
  outgoing: "another process rejected the internal token",
};

/**
 * The token by which Hearth's processes recognize each other on the internal ports. Each shared
 * secret yields one token. We send the first secret's token and accept any secret's, so that
 * processes need not learn of a new secret at the same moment.
 */
export class InternalToken {
  readonly isRequired: boolean;
  readonly #deps: InternalTokenDeps;
  readonly #metrics: ReturnType<typeof internalMetrics>;
  readonly #logBudgets: Readonly<Record<Direction, TokenBucket>>;
  readonly #streams = new Set<{ readonly token: string; readonly end: () => void }>();
  #lastRejection: { readonly problem: string; readonly atMs: number } | undefined;

  constructor(deps: InternalTokenDeps) {
    this.isRequired = deps.isRequired;
    this.#deps = deps;
    this.#metrics = internalMetrics(deps.registry);
    const budget = (): TokenBucket => new TokenBucket(LOG_RATE, deps.clock);
    this.#logBudgets = { incoming: budget(), outgoing: budget() };
  }

  /** The token to send, or undefined if this process has no shared secret. */
  get current(): string | undefined {
    return this.#keys[0]?.toString("hex");
  }

  /** Describes the latest rejection in either direction, if it happened in the last few seconds. */
  get recentProblem(): string | undefined {
    const last = this.#lastRejection;
    return last && this.#deps.clock.monotonicMs() - last.atMs < RECENT_MS ? last.problem : undefined;
  }

  /** Compares in constant time, so that the duration reveals nothing about a valid token. */
  accepts(token: string): boolean {
    const sent = Buffer.from(token, "hex");
    // Decoding stops at the first character that is not a hexadecimal digit.
    if (sent.length * 2 !== token.length) return false;
    return this.#keys.some((key) => key.length === sent.length && timingSafeEqual(key, sent));
  }

  /** Calls `end` if the token of a stream becomes invalid before the result is disposed of. */
  follow(token: string, end: () => void): Disposable {
    const stream = { token, end };
    this.#streams.add(stream);
    return { [Symbol.dispose]: () => void this.#streams.delete(stream) };
  }

  /** Ends the streams whose secret has been removed. Call this after reloading the secrets. */
  applyChanges(): void {
    for (const stream of this.#streams) {
      if (this.accepts(stream.token)) continue;
      this.#streams.delete(stream);
      stream.end();
    }
  }

  /** Records that this process has rejected a call from `address`. */
  noteRejected(address: string): void {
    this.#note("incoming", address);
  }

  /** Records that the process at `origin` has rejected a call from this one. */
  noteRejectedBy(origin: string): void {
    this.#note("outgoing", origin);
  }

  get #keys(): readonly Buffer[] {
    return this.#deps.secrets?.current.keysFor("internal token") ?? [];
  }

  #note(direction: Direction, address: string): void {
    const { clock, logger } = this.#deps;
    const problem = `${PROBLEMS[direction]}; ${REMEDY}`;
    this.#metrics.rejections.inc({ direction });
    this.#lastRejection = { problem: `${problem}: address=${address}`, atMs: clock.monotonicMs() };
    if (this.#logBudgets[direction].tryTake()) logger.warn(problem, { address });
  }
}
