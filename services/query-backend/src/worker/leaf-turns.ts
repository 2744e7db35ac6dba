import { type Clock, Turns } from "@hearth/runtime";
import { OwnerTurns } from "@hearth/worker-pool";

/** Time after which a leaf yields to another tenant. */
const TURN_MS = 100;

interface WaitingLeaf {
  /** Tenant that owns the leaf. */
  readonly owner: string;
  readonly goOn: () => void;
}

/**
 * Divides the time of a thread among tenants, regardless of how many leaves each has. Only one
 * tenant runs leaves at a time, and while others are waiting, it runs only one leaf. A small leaf
 * makes many short reads; if it ran concurrently with those of others, it would wait for them after
 * each read.
 */
export class LeafTurns {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #waiting = new OwnerTurns<WaitingLeaf>();
  /** Tenant whose leaves are running. */
  #owner = "";
  /** Number of running leaves. If it is 0, no leaf waits. */
  #running = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /**
   * Runs `leaf` when its turn comes.
   *
   * @param leaf - must await `turns.pass` after each small part of its work.
   * @throws the signal's reason if it aborts before the leaf has started.
   */
  async run<T>(
    owner: string,
    leaf: (turns: Pick<Turns, "pass">) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const mayJoin = this.#running === 0 || (owner === this.#owner && this.#waiting.isEmpty);
    if (mayJoin) this.#begin(owner);
    else await this.#wait(owner, signal);
    try {
      return await leaf(this.#turnsOf(owner));
    } finally {
      this.#rest();
    }
  }

  #turnsOf(owner: string): Pick<Turns, "pass"> {
    const inThread = new Turns(this.#clock);
    const amongLeaves = new Turns(this.#clock, {
      turnMs: TURN_MS,
      giveWay: async () => {
        if (this.#waiting.isEmpty) return;
        const next = this.#wait(owner);
        this.#rest();
        await next;
      },
    });
    return {
      async pass(rest) {
        await inThread.pass();
        await amongLeaves.pass(rest);
      },
    };
  }

  #wait(owner: string, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const leaf = {
        owner,
        goOn: () => {
          signal?.removeEventListener("abort", giveUp);
          resolve();
        },
      };
      const giveUp = (): void => {
        this.#waiting.drop(leaf);
        reject(signal!.reason as Error);
      };
      signal?.addEventListener("abort", giveUp, { once: true });
      this.#waiting.add(leaf);
    });
  }

  #begin(owner: string): void {
    this.#owner = owner;
    this.#running++;
  }

  /**
   * Called when a leaf ends or pauses. If no other leaf is running, the next tenant gets its turn.
   * If no other tenant waits, all waiting leaves continue.
   */
  #rest(): void {
    if (--this.#running > 0) return;
    const other = this.#waiting.take(new Set([this.#owner]));
    if (other) this.#goOn(other);
    else while (!this.#waiting.isEmpty) this.#goOn(this.#waiting.take()!);
  }

  #goOn({ owner, goOn }: WaitingLeaf): void {
    this.#begin(owner);
    goOn();
  }
}
