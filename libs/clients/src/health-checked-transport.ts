/**
 * A process that hangs, or whose machine or pod is gone, does not close its connections. Its calls
 * look like slow ones, and would last until their deadlines. A health check tells the two apart.
 *
 * Answers already prove that a process is alive, so it is checked only after a call has failed, or
 * while calls wait and nothing arrives. Periodic checks between all callers and all processes
 * would cost a large cluster more than its idle processes do.
 */
import { createClient, type Transport } from "@connectrpc/connect";
import { Code, DomainError, UnavailableError } from "@hearth/errors";
import { Health } from "@hearth/proto/grpc/health/v1";
import type { ClosableTransport } from "@hearth/rpc";
import { childController, type Clock, TaskGroup } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import { outcomeOf } from "./connection.ts";

/** Longer than a segment stays open, so that ordinary pushes rarely cause a check. */
const SILENCE_MS = 750;
const CHECK_TIMEOUT_MS = 1_000;
/**
 * A process that answers after a check has timed out was only overloaded. Repeating its calls
 * elsewhere adds to the load, so for a while, its checks may take longer.
 */
const OVERLOAD = { checkTimeoutMs: 4_000, durationMs: 30_000 };

export interface HealthCheckDeps {
  readonly dial: () => ClosableTransport;
  /** Whether any process of the service is healthy. If none is, a slow one is the best chance. */
  readonly hasAlternative: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Calls one process, and fails its calls as `unavailable` while it fails health checks. */
export class HealthCheckedTransport implements Transport, AsyncDisposable {
  readonly #address: string;
  readonly #deps: HealthCheckDeps;
  readonly #tasks: TaskGroup;
  readonly #pending = new Set<{ abort(reason: unknown): void }>();
  /** Checks have their own connection, so that they never queue behind calls. */
  readonly #checks: ClosableTransport;
  #calls: ClosableTransport;
  #state: "healthy" | "suspected" | "unhealthy" = "healthy";
  #silentSinceMs = 0;
  #hasTimedOut = false;
  #overloadedUntilMs = -Infinity;
  #isWatching = false;
  #isClosing = false;

  constructor(address: string, deps: HealthCheckDeps) {
    this.#address = address;
    this.#deps = deps;
    this.#tasks = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
    this.#calls = deps.dial();
    this.#checks = deps.dial();
  }

  /** False from a failed check until the next answer. */
  get isHealthy(): boolean {
    return this.#state !== "unhealthy";
  }

  readonly unary: Transport["unary"] = async (method, signal, ...rest) => {
    if (!this.isHealthy && this.#deps.hasAlternative()) throw this.#unhealthyError();
    using call = childController(signal);
    if (!this.#needsWatching) this.#silentSinceMs = this.#deps.clock.monotonicMs();
    this.#pending.add(call);
    if (!this.#isWatching) this.#tasks.spawn("health check", (stop) => this.#watch(stop));
    try {
      const response = await this.#calls.unary(method, call.signal, ...rest);
      this.#noteAnswer();
      return response;
    } catch (error) {
      if (outcomeOf(error) === "answered") this.#noteAnswer();
      else if (this.isHealthy) this.#state = "suspected";
      throw error;
    } finally {
      this.#pending.delete(call);
    }
  };

  readonly stream: Transport["stream"] = (...call) => this.#calls.stream(...call);

  /** Waits for pending calls. Checks continue until then, since the process may be gone. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosing = true;
    await this.#calls[Symbol.asyncDispose]();
    await this.#tasks.stop();
    await this.#checks[Symbol.asyncDispose]();
  }

  get #needsWatching(): boolean {
    return this.#pending.size > 0 || this.#state !== "healthy";
  }

  async #watch(stop: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    this.#isWatching = true;
    while (this.#needsWatching) {
      const waitMs = this.#silentSinceMs + SILENCE_MS - clock.monotonicMs();
      await (waitMs > 0 ? clock.sleep(waitMs, stop) : this.#check(stop));
    }
    this.#isWatching = false;
  }

  /** Any status counts as an answer: a metastore may lead before it reports that it is ready. */
  async #check(stop: AbortSignal): Promise<void> {
    const silentSinceMs = this.#silentSinceMs;
    const isOverloaded = this.#deps.clock.monotonicMs() < this.#overloadedUntilMs;
    try {
      await createClient(Health, this.#checks).check(
        { service: "process" },
        { signal: stop, timeoutMs: isOverloaded ? OVERLOAD.checkTimeoutMs : CHECK_TIMEOUT_MS },
      );
      this.#noteAnswer();
    } catch (error) {
      stop.throwIfAborted();
      if (outcomeOf(error) === "answered") this.#noteAnswer();
      else if (this.#silentSinceMs === silentSinceMs) this.#noteFailure(error);
    }
  }

  #noteAnswer(): void {
    if (!this.isHealthy) this.#deps.logger.info("a process answers again", { address: this.#address });
    this.#state = "healthy";
    this.#silentSinceMs = this.#deps.clock.monotonicMs();
    if (this.#hasTimedOut) this.#overloadedUntilMs = this.#silentSinceMs + OVERLOAD.durationMs;
    this.#hasTimedOut = false;
  }

  #noteFailure(error: unknown): void {
    if (this.isHealthy) {
      this.#deps.logger.warn("a process failed its health check", { address: this.#address, error });
      if (!this.#isClosing) this.#redial();
    }
    this.#state = "unhealthy";
    this.#hasTimedOut = error instanceof DomainError && error.code === Code.DeadlineExceeded;
    this.#silentSinceMs = this.#deps.clock.monotonicMs();
    if (this.#deps.hasAlternative()) for (const call of this.#pending) call.abort(this.#unhealthyError());
  }

  /** Drops idle connections, which lead nowhere if the host name gets another IP address. */
  #redial(): void {
    const stale = this.#calls;
    this.#calls = this.#deps.dial();
    this.#tasks.spawn("close", async () => stale[Symbol.asyncDispose]());
  }

  #unhealthyError(): UnavailableError {
    return new UnavailableError(`another process does not answer health checks: address=${this.#address}`);
  }
}
