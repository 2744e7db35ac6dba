import { ManualClock } from "@hearth/testing";

/** A clock whose `sleep` advances the time by the requested amount instead of waiting. */
export class HastyClock extends ManualClock {
  constructor() {
    super(0);
  }

  override async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    this.slept.push(ms);
    this.jump(ms);
    // Yield to the event loop so that other pending work, including socket I/O, can run.
    await new Promise((resolve) => setImmediate(resolve));
  }
}
