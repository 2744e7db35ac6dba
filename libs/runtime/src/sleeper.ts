import type { Clock } from "./clock.ts";

/** A sleep that can be cut short. */
export class Sleeper {
  readonly #clock: Clock;
  #current: AbortController | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Resolves after `ms`, or earlier if {@link wake} is called. Only one sleep may be in progress at
   * a time.
   */
  async sleep(ms: number): Promise<void> {
    const current = (this.#current = new AbortController());
    try {
      await this.#clock.sleep(ms, current.signal);
    } catch (error) {
      if (!current.signal.aborted) throw error;
    }
  }

  /** Ends the current sleep, if any. */
  wake(): void {
    this.#current?.abort();
  }
}
