import { HealthStatus, PROCESS_ONLY } from "./health.ts";
import type { Readiness } from "./readiness.ts";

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
