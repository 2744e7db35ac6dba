import { createClient, type Transport } from "@connectrpc/connect";
import { ScraperService, type Replica } from "@hearth/proto/hearth/scraper/v1";
import type { Clock, Random } from "@hearth/runtime";

import { replicaFor } from "./schedule.ts";

type Heartbeat = Pick<Replica, "id" | "jobs">;

export interface ReplicasDeps {
  readonly clock: Clock;
  readonly random: Random;
  /** Returns the scrapers at `-scraper.address`, which may include this one. */
  readonly peers: (() => readonly Transport[]) | undefined;
}

const HEARTBEAT_INTERVAL_MS = 2000;
const HEARTBEAT_TIMEOUT_MS = 2000;
/** After this long without a heartbeat, a replica's targets move to the others. */
const MAX_SILENCE_MS = 10_000;

/**
 * Knows which scrapers are running. Both the caller and the callee of a heartbeat learn of each
 * other, so they agree even while DNS has told only one of them about the other.
 */
export class Replicas {
  readonly id: string;
  /** The jobs that this replica runs. A replica gets no share of a job that it does not know. */
  jobs: string[] = [];
  readonly #deps: ReplicasDeps;
  readonly #others = new Map<string, { readonly jobs: ReadonlySet<string>; readonly lastSeenMs: number }>();

  constructor(deps: ReplicasDeps) {
    this.#deps = deps;
    this.id = deps.random.next().toString(36).slice(2);
  }

  get count(): number {
    return this.#others.size + 1;
  }

  owns(job: string, address: string): boolean {
    const others = [...this.#others].filter(([, { jobs }]) => jobs.has(job)).map(([id]) => id);
    return others.length === 0 || replicaFor(address, [this.id, ...others]) === this.id;
  }

  /** Notes another replica's heartbeat, and returns this one's. */
  receiveHeartbeat(heartbeat: Heartbeat | undefined): Heartbeat {
    // A replica that shuts down sends a last heartbeat without jobs.
    if (heartbeat?.jobs.length === 0) this.#others.delete(heartbeat.id);
    else if (heartbeat && heartbeat.id !== this.id)
      this.#others.set(heartbeat.id, {
        jobs: new Set(heartbeat.jobs),
        lastSeenMs: this.#deps.clock.monotonicMs(),
      });
    return { id: this.id, jobs: this.jobs };
  }

  /** Sends one heartbeat to all peers. Those that do not respond are forgotten after a while. */
  async sendHeartbeats(signal?: AbortSignal): Promise<void> {
    const request = { caller: { id: this.id, jobs: this.jobs } };
    const options = { timeoutMs: HEARTBEAT_TIMEOUT_MS, ...(signal && { signal }) };
    await Promise.allSettled(
      (this.#deps.peers?.() ?? []).map(async (peer) =>
        this.receiveHeartbeat((await createClient(ScraperService, peer).heartbeat(request, options)).callee),
      ),
    );
    for (const [id, { lastSeenMs }] of this.#others)
      if (this.#deps.clock.monotonicMs() - lastSeenMs > MAX_SILENCE_MS) this.#others.delete(id);
  }

  async sendHeartbeatsUntil(stop: AbortSignal): Promise<never> {
    for (;;) {
      await this.#deps.clock.sleep(HEARTBEAT_INTERVAL_MS, stop);
      await this.sendHeartbeats(stop);
    }
  }
}
