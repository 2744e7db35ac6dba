import { Semaphore, systemClock } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { encodePush, INTERVAL_MS, type Load, type PreparedProfile } from "./load.ts";
import type { Server } from "./server.ts";

/** Sends the same bytes to all servers at the same time. */
export class Ingest {
  readonly #servers: readonly Server[];
  readonly #load: Load;
  readonly #pushes: Promise<unknown>[] = [];
  #loop: Promise<void> | undefined;
  #suspension: Promise<unknown> | undefined;
  #isStopped = false;

  constructor(servers: readonly Server[], load: Load) {
    this.#servers = servers;
    this.#load = load;
  }

  /** Sends the profiles of the last hour as fast as the servers take them. */
  async sendHistory(): Promise<void> {
    const { history, options } = this.#load;
    const send = (index: number): Promise<unknown> =>
      this.#send(history[index]!, HOUR_MS * (1 - index / history.length));
    // The first push goes alone, so that the others don't queue up behind a cold start.
    await send(0);
    const slots = new Semaphore(options.isBusy ? 24 : 48);
    await Promise.all([...history.keys()].slice(1).map((index) => slots.run(() => send(index))));
  }

  /** Starts the live pushes. Each begins on schedule, even if earlier ones are still in flight. */
  start(): void {
    this.#loop = this.#sendLive();
  }

  /** Runs `work` while no push is in flight. The lost time is not made up for. */
  async suspendDuring(work: () => Promise<unknown>): Promise<void> {
    this.#suspension = Promise.all(this.#pushes).then(work);
    await this.#suspension;
    this.#suspension = undefined;
  }

  /** Ends the live pushes, and waits for their responses. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loop;
    await Promise.all(this.#pushes);
  }

  async #sendLive(): Promise<void> {
    let dueMs = systemClock.monotonicMs();
    for (let index = 0; !this.#isStopped; index++) {
      await systemClock.sleep(Math.max(0, dueMs - systemClock.monotonicMs()));
      if (this.#suspension) {
        await this.#suspension;
        dueMs = systemClock.monotonicMs();
      }
      this.#pushes.push(this.#send(this.#load.liveAt(index), 0));
      dueMs += this.#load.gapMs;
    }
  }

  /** Sends a profile that ended `ageMs` ago. */
  #send(profile: PreparedProfile, ageMs: number): Promise<unknown> {
    const unixMs = Math.round(systemClock.nowMs() - ageMs - INTERVAL_MS);
    const body = encodePush(profile, unixMs);
    return Promise.all(this.#servers.map((server) => server.push([{ profile, unixMs }], body)));
  }
}
