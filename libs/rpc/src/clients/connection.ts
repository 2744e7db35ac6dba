import type { Transport } from "@connectrpc/connect";
import { Code, DomainError, isStorageFailure, NotLeaderError, UnavailableError } from "@hearth/errors";
import type { ClosableTransport } from "../undici-transport.ts";
import type { Clock } from "@hearth/runtime";

import {
  admits,
  type Breaker,
  closedBreaker,
  type Outcome,
  rejects,
  stepAdmit,
  stepOutcome,
} from "./circuit-breaker.ts";
import type { Address } from "./target.ts";

type MemberTransport = ClosableTransport & { readonly isHealthy?: boolean };

/**
 * A connection to one instance of a service. Unary calls go through a circuit breaker and fail
 * immediately while the breaker is open. Streaming calls bypass the breaker.
 */
export class Connection implements Transport, AsyncDisposable {
  readonly address: Address;
  readonly #transport: MemberTransport;
  readonly #clock: Clock;
  #breaker: Breaker = closedBreaker;
  /** The last error that counted against the breaker. */
  #lastFailure: unknown;

  constructor(address: Address, transport: MemberTransport, clock: Clock) {
    this.address = address;
    this.#transport = transport;
    this.#clock = clock;
  }

  /**
   * Whether the remote process is passing its health checks. This is always true if the transport
   * does not run health checks.
   */
  get isHealthy(): boolean {
    return this.#transport.isHealthy ?? true;
  }

  /** Whether the remote process is healthy and the circuit breaker currently allows calls to it. */
  get isAvailable(): boolean {
    return this.isHealthy && admits(this.#breaker, this.#clock.monotonicMs());
  }

  readonly unary: Transport["unary"] = async (...call) => {
    if (rejects(this.#breaker, this.#clock.monotonicMs())) {
      if (isStorageFailure(this.#lastFailure)) throw this.#lastFailure;
      const last = this.#lastFailure instanceof Error ? `: ${this.#lastFailure.message}` : "";
      throw new UnavailableError(`circuit breaker is open after failed calls, retry later${last}`, {
        operatorFacts: `address=${this.address.id}`,
      });
    }
    this.#breaker = stepAdmit(this.#breaker);
    let outcome: Outcome = "responded";
    try {
      return await this.#transport.unary(...call);
    } catch (error) {
      outcome = outcomeOf(error);
      if (outcome === "unavailable") this.#lastFailure = error;
      throw error;
    } finally {
      this.#breaker = stepOutcome(this.#breaker, outcome, this.#clock.monotonicMs());
    }
  };

  /**
   * Bypasses the breaker, which also opens for a process that runs, but answers `unavailable`. Use
   * this to ask a process for its state.
   */
  get direct(): Transport {
    return this.#transport;
  }

  readonly stream: Transport["stream"] = (...call) => this.#transport.stream(...call);

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transport[Symbol.asyncDispose]();
  }
}

/** Classifies a failed call by what it reveals about the health of the remote process. */
export function outcomeOf(error: unknown): Outcome {
  // A `NotLeaderError` has the code `Unavailable`, but it shows that the node is working. We
  // therefore count the call as `responded`.
  if (!(error instanceof DomainError) || error instanceof NotLeaderError) return "responded";
  if (error.code === Code.Unavailable) return "unavailable";
  return error.code === Code.Canceled || error.code === Code.DeadlineExceeded ? "abandoned" : "responded";
}
