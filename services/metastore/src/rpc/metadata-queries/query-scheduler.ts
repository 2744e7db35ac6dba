import { FairQueue } from "@hearth/runtime";

/**
 * Starts or resumes at most one expensive call per iteration of the event loop, so that other work
 * can run in between. Tenants are served round-robin.
 */
export class QueryScheduler {
  readonly #waiting = new FairQueue<{ readonly fairnessKey: string; readonly begin: () => void }>();

  /** Joins the tenant's queue, and resolves when the caller may run. */
  wait(tenant: string): Promise<void> {
    if (this.#waiting.isEmpty) this.#plan();
    return new Promise((begin) => this.#waiting.add({ fairnessKey: tenant, begin }));
  }

  #plan(): void {
    setImmediate(() => {
      this.#waiting.take()?.begin();
      if (!this.#waiting.isEmpty) this.#plan();
    });
  }
}
