import { Health, HealthCheckResponse_ServingStatus as ServingStatus } from "@hearth/proto/grpc/health/v1";
import { NotFoundError, ResourceExhaustedError, shorten } from "@hearth/errors";
import { deadline, systemClock } from "@hearth/runtime";
import { implement, type ServiceRegistration } from "@hearth/rpc";

/** Service name for the process with all its dependencies, like `/ready`. */
const WHOLE_PROCESS = "";
/** Service name for the process alone, like `/ready?scope=process`. */
export const PROCESS_ONLY = "process";

/** A request contains only the name of a service, and anybody may send one. */
const MAX_REQUEST_BYTES = 4096;

/** Interval at which the status is refreshed for watchers. */
const WATCH_INTERVAL_MS = 5_000;
/** Limit of concurrent watches. Each takes 80 kB and may last forever. */
const MAX_WATCHES = 1_000;

/**
 * Health of the services of a process, as reported by `grpc.health.v1`. Only services whose status
 * was set are known.
 */
export class HealthStatus {
  readonly #refresh: (service: string) => Promise<void>;
  readonly #serving = new Map<string, boolean>([[WHOLE_PROCESS, false]]);
  readonly #listeners = new Set<() => void>();

  /**
   * @param refresh - determines the current status of a known service and calls {@link set}. Called
   * before each response.
   */
  constructor(refresh: (service: string) => Promise<void> = async () => {}) {
    this.#refresh = refresh;
  }

  /** Refreshes the status of a service if it is known. */
  async refresh(service: string): Promise<void> {
    if (this.#serving.has(service)) await this.#refresh(service);
  }

  /** @param service - for example `pyroscope.metastore`. Default: the whole process. */
  set(serving: boolean, service: string = WHOLE_PROCESS): void {
    if (this.#serving.get(service) === serving) return;
    this.#serving.set(service, serving);
    this.#notify();
  }

  /** Returns `SERVICE_UNKNOWN` for a service that was never set. */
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

  #notify(): void {
    for (const listener of this.#listeners) listener();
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
 * Implements `grpc.health.v1.Health`. As specified, Check returns `not_found` for an unknown
 * service.
 *
 * @param closing - ends all watches, since the server cannot close while one is open.
 */
export function healthService(status: HealthStatus, closing: AbortSignal): ServiceRegistration {
  let watchCount = 0;
  const registration = implement(Health, {
    async check({ service }) {
      await status.refresh(service);
      const current = status.statusOf(service);
      if (current === ServingStatus.SERVICE_UNKNOWN) {
        throw new NotFoundError(`unknown service: service=${shorten(service)}`);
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
  return { ...registration, readMaxBytes: MAX_REQUEST_BYTES };
}
