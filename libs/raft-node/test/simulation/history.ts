import { Violation } from "./violation.ts";

/**
 * Tracks a client operation that is in progress. `floor` is the highest command position that
 * clients had already observed when the operation started. The operation must not take effect at an
 * earlier position.
 */
export interface Invocation {
  readonly floor: number;
}

/**
 * Checks that the results seen by clients are linearizable (invariant I8). The log already puts all
 * commands in a total order, so two checks are enough. Each operation must be ordered after every
 * operation that completed before it started, and each read must return the value that was current
 * at its position in that order.
 */
export class History {
  /**
   * The write history of each key. It lists every value that was written, along with the position
   * of the command that wrote it.
   */
  readonly #values = new Map<number, { position: number; value: number }[]>();
  readonly #positions = new Map<number, number>();
  /** The highest command position observed by any completed read or write. */
  #ended = 0;

  /** Called when the command at `position` is applied for the first time on any node. */
  applied(position: number, key: number, value: number): void {
    const values = this.#values.get(key) ?? [];
    if (!this.#values.has(key)) this.#values.set(key, values);
    if ((values.at(-1)?.position ?? 0) < position) values.push({ position, value });
  }

  invoke(): Invocation {
    return { floor: this.#ended };
  }

  /**
   * Records and checks a completed write. Called when a client learns that its command was applied
   * at `position`.
   */
  wrote({ floor }: Invocation, requestId: number, position: number): void {
    const known = this.#positions.get(requestId);
    if (known !== undefined && known !== position) {
      throw new Violation("I8", `request ${requestId} was applied twice, at ${known} and ${position}`);
    }
    this.#positions.set(requestId, position);
    if (position <= floor)
      throw new Violation("I8", `a command got position ${position}, but ${floor} had already completed`);
    this.#ended = Math.max(this.#ended, position);
  }

  /**
   * Records and checks a completed read. `position` is the number of commands that the node had
   * applied when it responded.
   */
  read({ floor }: Invocation, key: number, position: number, value: number): void {
    if (position < floor)
      throw new Violation("I8", `stale read: at ${position}, but ${floor} had already completed`);
    const set = this.#values.get(key)?.findLast((candidate) => candidate.position <= position);
    if ((set?.value ?? 0) !== value)
      throw new Violation("I8", `a read of key ${key} at ${position} returned ${value}`);
    this.#ended = Math.max(this.#ended, position);
  }
}
