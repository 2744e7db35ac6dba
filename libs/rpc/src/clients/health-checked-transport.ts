/**
 * When a process hangs, or its machine or pod disappears, connections to the process stay open.
 * Calls on those connections just look slow, and would wait until their deadlines. We use health
 * checks to tell a dead process from a slow call.
 *
 * Any response proves that a process is alive, so we only send a health check after a call has
 * failed, or when pending calls have received no response for a while. We avoid periodic checks
 * because every caller would have to poll every process. In a large cluster, that polling would
 * account for most of the idle load.
 */
import { createClient, type Transport } from "@connectrpc/connect";
import { Code, DomainError, NotLeaderError, UnavailableError } from "@hearth/errors";
import { Health } from "@hearth/proto/grpc/health/v1";
import type { ClosableTransport } from "../undici-transport.ts";
import { childController, type Clock, TaskGroup } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

/**
 * How long a process may go without responding before we send it a health check. This must be
 * longer than the interval at which a segment writer flushes profiles to storage, or a push could
 * trigger a check merely by waiting for its flush.
 */
const SILENCE_MS = 750;
const CHECK_TIMEOUT_MS = 1_000;
/**
 * Health check settings for an overloaded process. If a process responds after a check has timed
 * out, the process was overloaded rather than dead. Retrying its calls elsewhere would only add
 * load, so for the next `durationMs` we raise the check timeout to `checkTimeoutMs`.
 */
const OVERLOAD = { checkTimeoutMs: 4_000, durationMs: 30_000 };

export interface HealthCheckDeps {
  readonly dial: () => ClosableTransport;
  /**
   * Returns whether any instance of the service is healthy. When none is, we keep waiting for a
   * slow instance, because there is nowhere better to send the call.
   */
  readonly hasAlternative: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * A transport that monitors the health of the process it calls. While the process is failing its
 * health checks, calls are rejected as `unavailable`, provided that another instance is healthy.
 */
export class HealthCheckedTransport implements Transport, AsyncDisposable {
  readonly #address: string;
  readonly #deps: HealthCheckDeps;
  readonly #tasks: TaskGroup;
  readonly #pending = new Set<{ abort(reason: unknown): void }>();
  /** A separate connection for health checks, so that they never queue behind regular calls. */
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

  /**
   * Whether the process is considered healthy. This becomes false when a health check fails, and
   * true again as soon as the process responds to any request.
   */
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
      this.#noteResponse();
      return response;
    } catch (error) {
      if (isResponse(error)) this.#noteResponse();
      else if (this.isHealthy) this.#state = "suspected";
      throw error;
    } finally {
      this.#pending.delete(call);
    }
  };

  readonly stream: Transport["stream"] = (...call) => this.#calls.stream(...call);

  /**
   * Closes the transport once all pending calls have finished. Health checks keep running in the
   * meantime, so that we still notice if those calls are waiting for a dead process.
   */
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

  /**
   * Sends one health check and records the result. Any response counts as healthy, even "not
   * ready", because a metastore node can become the leader before it reports that it is ready.
   */
  async #check(stop: AbortSignal): Promise<void> {
    const silentSinceMs = this.#silentSinceMs;
    const isOverloaded = this.#deps.clock.monotonicMs() < this.#overloadedUntilMs;
    try {
      await createClient(Health, this.#checks).check(
        { service: "process" },
        { signal: stop, timeoutMs: isOverloaded ? OVERLOAD.checkTimeoutMs : CHECK_TIMEOUT_MS },
      );
      this.#noteResponse();
    } catch (error) {
      stop.throwIfAborted();
      if (isResponse(error)) this.#noteResponse();
      else if (this.#silentSinceMs === silentSinceMs) this.#noteFailure(error);
    }
  }

  #noteResponse(): void {
    if (!this.isHealthy) this.#deps.logger.info("a process responds again", { address: this.#address });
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

  /**
   * Switches to fresh connections for future calls. The host name may now resolve to a different IP
   * address, in which case the existing idle connections are dead.
   */
  #redial(): void {
    const stale = this.#calls;
    this.#calls = this.#deps.dial();
    this.#tasks.spawn("close", async () => stale[Symbol.asyncDispose]());
  }

  #unhealthyError(): UnavailableError {
    return new UnavailableError("another process does not respond to health checks", {
      operatorFacts: `address=${this.#address}`,
    });
  }
}

/** Returns whether a call's error proves that the process is alive. */
function isResponse(error: unknown): boolean {
  // A `NotLeaderError` has the code `Unavailable`, but only a working node sends it.
  if (!(error instanceof DomainError) || error instanceof NotLeaderError) return true;
  const { code } = error;
  return code !== Code.Unavailable && code !== Code.Canceled && code !== Code.DeadlineExceeded;
}
