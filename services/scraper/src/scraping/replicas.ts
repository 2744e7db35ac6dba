import { createClient, type Transport } from "@connectrpc/connect";
import { ScraperService, type Replica } from "@hearth/proto/hearth/scraper/v1";
import type { Clock, Random } from "@hearth/runtime";

import { replicaFor } from "./schedule.ts";

type Greeting = Pick<Replica, "id" | "jobs">;

export interface ReplicasDeps {
  readonly clock: Clock;
  readonly random: Random;
  /** Returns the scrapers at `-scraper.address`, which may include this one. */
  readonly peers: (() => readonly Transport[]) | undefined;
}

const GREETING_INTERVAL_MS = 2000;
const GREETING_TIMEOUT_MS = 2000;
/** After this long without a greeting, a replica's targets move to the others. */
const MAX_SILENCE_MS = 10_000;

/**
 * Knows which scrapers are running. A greeting is a heartbeat from which the caller and the callee
 * learn of each other, so they agree even while DNS has told only one of them about the other.
 */
export class Replicas {
  readonly id: string;
  /** The jobs that this replica runs. A replica gets no share of a job that it does not know. */
  jobs: string[] = [];
  readonly #deps: ReplicasDeps;
  readonly #others = new Map<string, { readonly jobs: ReadonlySet<string>; readonly heardMs: number }>();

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

  /** Notes another replica's greeting, and returns this one's. */
  hear(greeting: Greeting | undefined): Greeting {
    if (greeting?.jobs.length === 0) this.#others.delete(greeting.id);
    else if (greeting && greeting.id !== this.id)
      this.#others.set(greeting.id, {
        jobs: new Set(greeting.jobs),
        heardMs: this.#deps.clock.monotonicMs(),
      });
    return { id: this.id, jobs: this.jobs };
  }

  /** Greets all peers once. Those that do not respond are forgotten after a while. */
  async greet(signal?: AbortSignal): Promise<void> {
    const request = { caller: { id: this.id, jobs: this.jobs } };
    const options = { timeoutMs: GREETING_TIMEOUT_MS, ...(signal && { signal }) };
    await Promise.allSettled(
      (this.#deps.peers?.() ?? []).map(async (peer) =>
        this.hear((await createClient(ScraperService, peer).greet(request, options)).callee),
      ),
    );
    for (const [id, { heardMs }] of this.#others)
      if (this.#deps.clock.monotonicMs() - heardMs > MAX_SILENCE_MS) this.#others.delete(id);
  }

  async greetUntil(stop: AbortSignal): Promise<never> {
    for (;;) {
      await this.#deps.clock.sleep(GREETING_INTERVAL_MS, stop);
      await this.greet(stop);
    }
  }
}
