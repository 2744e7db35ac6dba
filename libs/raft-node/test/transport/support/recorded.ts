import type { TransportObserver } from "../../../src/transport/transport-observer.ts";

/** Records values, and lets tests wait for them. */
export class Recorded<T> {
  readonly all: T[] = [];
  #watchers: (() => void)[] = [];

  add(value: T): void {
    this.all.push(value);
    for (const watch of this.#watchers.splice(0)) watch();
  }

  /**
   * Waits until at least `count` values have been recorded, and returns the first `count` of them.
   */
  async first(count: number): Promise<readonly T[]> {
    while (this.all.length < count) await new Promise<void>((resolve) => this.#watchers.push(resolve));
    return this.all.slice(0, count);
  }
}

/**
 * An observer that records each event as a string, such as `sent 3`, `dropped 1 queue-full` or
 * `rejected invalid`.
 */
export class RecordingObserver implements TransportObserver {
  readonly events = new Recorded<string>();
  readonly onFrame: TransportObserver["onFrame"] = ({ direction, messageCount }) =>
    this.events.add(`${direction} ${messageCount}`);
  readonly onDropped: TransportObserver["onDropped"] = ({ reason, messageCount }) =>
    this.events.add(`dropped ${messageCount} ${reason}`);
  readonly onRejected: TransportObserver["onRejected"] = ({ reason }) =>
    this.events.add(`rejected ${reason}`);
}
