import { NotFoundError, ResourceExhaustedError, shorten } from "@hearth/errors";
import { Health, HealthCheckResponse_ServingStatus as ServingStatus } from "@hearth/proto/grpc/health/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { deadline, systemClock } from "@hearth/runtime";

import type { Readiness } from "./readiness.ts";

/**
 * The service name that a health check uses to ask about the process and all its dependencies. Such
 * a check is equivalent to `/ready`.
 */
const WHOLE_PROCESS = "";
/**
 * The service name for a health check that covers only the process itself and ignores its
 * dependencies. This check corresponds to `/ready?scope=process`.
 */
export const PROCESS_ONLY = "process";

/**
 * The maximum size of a health request. We keep it small because anyone may send these requests,
 * and they contain only a service name.
 */
const MAX_REQUEST_BYTES = 4096;

/**
 * The response header in which a `Check` says why a service is not serving. The protocol itself has
 * no field for that. The value is percent-encoded.
 */
export const NOT_SERVING_HEADER = "x-hearth-not-serving";
/** The response header that names the readiness check to which that reason belongs. */
export const FAILED_CHECK_HEADER = "x-hearth-failed-check";

/** How often a `Watch` stream refreshes the health status. */
const WATCH_INTERVAL_MS = 5_000;
/**
 * The maximum number of concurrent `Watch` streams. Each stream uses 80 kB of memory and may stay
 * open indefinitely.
 */
const MAX_WATCHES = 1_000;

/**
 * Tracks the health of each service in the process, for reporting through `grpc.health.v1`. A
 * service is unknown until its status has been set.
 */
export class HealthStatus {
  readonly #refresh: (service: string) => Promise<void>;
  readonly #serving = new Map<string, boolean>([[WHOLE_PROCESS, false]]);
  /** Why each service is not serving. Set this only on a port that clients cannot reach. */
  readonly failedChecks = new Map<string, { readonly name: string; readonly reason?: string } | undefined>();
  readonly #listeners = new Set<() => void>();

  /**
   * Creates a health tracker. The process initially has the status "not serving".
   *
   * @param refresh - called before the tracker reports the status of a known service. The callback
   *   should determine the current status and record it with {@link set}.
   */
  constructor(refresh: (service: string) => Promise<void> = async () => {}) {
    this.#refresh = refresh;
  }

  /** Refreshes the status of a service. Does nothing if the service is unknown. */
  async refresh(service: string): Promise<void> {
    if (this.#serving.has(service)) await this.#refresh(service);
  }

  /**
   * Records whether a service is serving, and notifies watchers if its status has changed.
   *
   * @param service - the service name, such as `pyroscope.metastore`. Defaults to the whole
   *   process.
   */
  set(serving: boolean, service: string = WHOLE_PROCESS): void {
    if (this.#serving.get(service) === serving) return;
    this.#serving.set(service, serving);
    for (const listener of this.#listeners) listener();
  }

  /**
   * Returns the last recorded status of a service, or `SERVICE_UNKNOWN` if its status was never
   * set.
   */
  statusOf(service: string): ServingStatus {
    const serving = this.#serving.get(service);
    if (serving === undefined) return ServingStatus.SERVICE_UNKNOWN;
    return serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  /** Yields the current status, and then each change, until `signal` aborts. */
  async *watch(service: string, signal: AbortSignal): AsyncGenerator<ServingStatus> {
    let last: ServingStatus | undefined;
    for (;;) {
      await this.refresh(service);
      const status = this.statusOf(service);
      if (status !== last) yield status;
      last = status;
      if (signal.aborted) return;
      using pause = deadline(WATCH_INTERVAL_MS, systemClock, signal);
      if (this.statusOf(service) === last) await this.#nextChange(pause.signal);
    }
  }

  #nextChange(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#listeners.delete(wake);
        signal.removeEventListener("abort", wake);
        resolve();
      };
      this.#listeners.add(wake);
      signal.addEventListener("abort", wake, { once: true });
    });
  }
}

/**
 * Implements `grpc.health.v1.Health`. As the specification requires, `Check` fails with `not_found`
 * for an unknown service.
 *
 * @param closing - aborts when the server starts to close. This ends all `Watch` streams, which
 *   would otherwise block the shutdown.
 */
export function healthService(status: HealthStatus, closing: AbortSignal): ServiceRegistration {
  let watchCount = 0;
  const registration = implement(Health, {
    async check({ service }, { responseHeader }) {
      await status.refresh(service);
      const current = status.statusOf(service);
      if (current === ServingStatus.SERVICE_UNKNOWN) {
        throw new NotFoundError(`unknown service: service=${shorten(service)}`);
      }
      const failed = status.failedChecks.get(service);
      if (failed) {
        const reason = (failed.reason ?? "").slice(0, 1000).toWellFormed();
        responseHeader.set(FAILED_CHECK_HEADER, encodeURIComponent(failed.name));
        responseHeader.set(NOT_SERVING_HEADER, encodeURIComponent(reason));
      }
      return { status: current };
    },
    async *watch({ service }, context) {
      if (watchCount >= MAX_WATCHES)
        throw new ResourceExhaustedError(`too many health watches: limit=${MAX_WATCHES}; call Check instead`);
      const until = AbortSignal.any([context.signal, closing]);
      watchCount++;
      try {
        for await (const current of status.watch(service, until)) yield { status: current };
      } finally {
        watchCount--;
      }
    },
  });
  return { ...registration, roles: "none", readMaxBytes: MAX_REQUEST_BYTES };
}

/**
 * How long a process waits for its own checks when another process asks. The asking process waits
 * longer, so that it learns which check hangs, but still finishes before its own `/ready` times
 * out.
 */
const HEALTH_TIMEOUT_MS = 2_000;

const PROCESS_NAMES = ["", PROCESS_ONLY];

/** Derives what the ports of a process report through `grpc.health.v1` from its readiness. */
export class ProcessHealth {
  /** The status on the ports for clients and operators. */
  readonly external: HealthStatus = new HealthStatus((service) => this.#refresh(service));
  /**
   * The status on the internal port. The other ports do not report internal services as healthy, so
   * a caller that is configured with the wrong port sees its health checks fail.
   */
  readonly internal: HealthStatus = new HealthStatus((service) => this.#refresh(service));
  readonly #readiness: Pick<Readiness, "evaluate">;

  constructor(readiness: Pick<Readiness, "evaluate">) {
    this.#readiness = readiness;
  }

  /** Reports the process and its internal services as serving. */
  start(serviceNames: readonly string[]): void {
    for (const service of [...PROCESS_NAMES, ...serviceNames]) this.#set(true, service);
  }

  beginShutdown(): void {
    for (const service of PROCESS_NAMES) this.#set(false, service);
  }

  /**
   * Recomputes the health status of `service`. For an individual service, we ignore dependencies on
   * other processes. Callers check a process's health before using it, so two processes that depend
   * on each other would otherwise risk waiting for each other forever.
   */
  async #refresh(service: string): Promise<void> {
    const scope = service === "" ? "all" : service === PROCESS_ONLY ? "process" : "own";
    const failed = (await this.#readiness.evaluate(scope, HEALTH_TIMEOUT_MS)).find(({ ready }) => !ready);
    this.internal.failedChecks.set(service, failed);
    this.#set(failed === undefined, service);
  }

  #set(isServing: boolean, service: string): void {
    this.internal.set(isServing, service);
    if (PROCESS_NAMES.includes(service)) this.external.set(isServing, service);
  }
}
