import type { EventQueue } from "../../libs/raft-node/test/simulation/event-queue.ts";
import type { Dice } from "../../libs/raft-node/test/simulation/dice.ts";

/**
 * A simulated process, written as a generator. At every `yield`, the process may be killed, or it
 * may be frozen for hours and then resume as if nothing had happened.
 */
export type Steps<T> = Generator<Begin<unknown>, T, unknown>;

/**
 * Starts an asynchronous operation. The operation must call `resume` with its result exactly once,
 * from a later simulation event.
 */
type Begin<T> = (resume: (value: T) => void) => void;

export function* wait<T>(begin: Begin<T>): Steps<T> {
  return (yield begin) as T;
}

/**
 * How likely a machine is to crash or freeze. The probabilities apply each time one of the
 * machine's processes takes a step.
 */
export interface Mishaps {
  readonly crashRate: number;
  readonly freezeRate: number;
  /**
   * The maximum duration of a freeze. Actual durations are random, and range from seconds to hours.
   */
  readonly longestFreezeMs: number;
}

const NO_MISHAPS: Mishaps = { crashRate: 0, freezeRate: 0, longestFreezeMs: 0 };
const SHORTEST_FREEZE_MS = 5_000;

/** A simulated machine. When it crashes or freezes, so do all the processes running on it. */
export class Machine {
  readonly name: string;
  readonly #queue: EventQueue;
  readonly #dice: Dice;
  readonly #onCrash: () => void;
  readonly #onFreeze: (ms: number) => void;
  mishaps = NO_MISHAPS;
  frozenUntilMs = 0;
  #life = 0;
  /** The callbacks to run once the machine is no longer frozen. */
  #frozen: (() => void)[] = [];

  constructor(
    name: string,
    deps: { queue: EventQueue; dice: Dice; onCrash?: () => void; onFreeze?: (ms: number) => void },
  ) {
    this.name = name;
    this.#queue = deps.queue;
    this.#dice = deps.dice;
    this.#onCrash = deps.onCrash ?? (() => {});
    this.#onFreeze = deps.onFreeze ?? (() => {});
  }

  get isFrozen(): boolean {
    return this.frozenUntilMs > this.#queue.nowMs;
  }

  /** Starts a simulated process on this machine, and returns a function that stops the process. */
  run<T>(body: Steps<T>, onEnd: (value: T) => void = () => {}): () => void {
    const life = this.#life;
    let isStopped = false;
    const resume = (value: unknown): void => {
      if (isStopped || life !== this.#life) return;
      if (this.isFrozen) {
        this.whenThawed(() => resume(value));
        return;
      }
      if (this.#suffers()) {
        if (life === this.#life) resume(value);
        return;
      }
      const step = body.next(value);
      if (step.done === true) onEnd(step.value);
      else step.value(resume);
    };
    this.#queue.after(0, () => resume(undefined));
    return () => {
      isStopped = true;
    };
  }

  crash(): void {
    this.#life++;
    this.frozenUntilMs = 0;
    this.#frozen = [];
    this.#onCrash();
  }

  freeze(ms: number): void {
    this.frozenUntilMs = Math.max(this.frozenUntilMs, this.#queue.nowMs + ms);
    this.#queue.after(ms, () => this.#thaw());
    this.#onFreeze(ms);
  }

  /**
   * Disables random crashes and freezes. If the machine is currently frozen, it resumes after one
   * second.
   */
  calm(): void {
    this.mishaps = NO_MISHAPS;
    if (!this.isFrozen) return;
    this.frozenUntilMs = this.#queue.nowMs + 1_000;
    this.#queue.after(1_000, () => this.#thaw());
  }

  /** Calls `goOn` once the machine is no longer frozen, unless the machine crashes first. */
  whenThawed(goOn: () => void): void {
    this.#frozen.push(goOn);
  }

  #thaw(): void {
    if (this.isFrozen) return;
    const frozen = this.#frozen;
    this.#frozen = [];
    for (const goOn of frozen) goOn();
  }

  /**
   * Randomly crashes or freezes the machine according to `mishaps`. Returns true if either
   * happened.
   */
  #suffers(): boolean {
    const { crashRate, freezeRate, longestFreezeMs } = this.mishaps;
    if (crashRate + freezeRate === 0) return false;
    const chance = this.#dice.next();
    if (chance >= crashRate + freezeRate) return false;
    if (chance < crashRate) this.crash();
    else
      this.freeze(
        SHORTEST_FREEZE_MS * (longestFreezeMs / SHORTEST_FREEZE_MS) ** Math.sqrt(this.#dice.next()),
      );
    return true;
  }
}
