/**
 * Starts at most one expensive call per turn of the event loop, so that other work can run in
 * between. Each tenant has its own queue, and the queues take turns.
 */
export class TenantTurns {
  /** Each tenant's queue of waiting calls. The first tenant in the map is served next. */
  readonly #queues = new Map<string, (() => void)[]>();

  /** Joins the tenant's queue, and resolves when it is the caller's turn to run. */
  wait(tenant: string): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    if (this.#queues.size === 0) this.#plan();
    const queue = this.#queues.get(tenant);
    if (queue) queue.push(resolve);
    else this.#queues.set(tenant, [resolve]);
    return promise;
  }

  #plan(): void {
    setImmediate(() => {
      for (const [tenant, queue] of this.#queues) {
        const begin = queue.shift();
        // Move the tenant to the back of the line by reinserting its queue into the map.
        this.#queues.delete(tenant);
        if (queue.length > 0) this.#queues.set(tenant, queue);
        if (this.#queues.size > 0) this.#plan();
        begin?.();
        return;
      }
    });
  }
}
