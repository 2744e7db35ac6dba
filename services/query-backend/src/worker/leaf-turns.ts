import { type Clock, FairQueue, nextRound, OwnerSemaphore, Turns } from "@hearth/runtime";
import { beginWork, reportProgress } from "@hearth/worker-pool";

/** How long a leaf may run before it yields the thread to a waiting tenant. */
const TURN_MS = 100;

interface WaitingLeaf {
  /** Tenant that owns the leaf. */
  readonly owner: string;
  readonly goOn: () => void;
}

/**
 * Shares a worker thread's time fairly among tenants, no matter how many leaves each tenant has
 * submitted. Only one tenant runs at a time, and it is limited to a single leaf while other tenants
 * are waiting. A tenant that overruns its turn waits until the others have had as much time.
 *
 * Taking turns keeps small queries fast. Even a small leaf makes many reads. If all leaves ran
 * concurrently, a small leaf would have to queue behind other tenants' work after every read.
 */
export class LeafTurns {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #waiting = new FairQueue<WaitingLeaf>();
  readonly #tasks = new OwnerSemaphore({ perOwner: 1, total: Infinity });
  /** The tenant whose query leaves are currently running. */
  #owner = "";
  /** The number of running leaves. Whenever this is 0, the wait queue is empty too. */
  #running = 0;
  #turnStartMs = 0;
  /** When the queue last stopped being empty. Time that held up nobody is free of charge. */
  #contestedMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /**
   * Waits for the tenant's turn and then runs `leaf`.
   *
   * @param leaf - the work to run. It must await `turns.pass` frequently so that other tenants get
   *   a turn.
   * @throws the abort reason if `signal` is aborted while the leaf is waiting to start.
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

  /**
   * Like {@link run}, for work that never yields. The thread reads its messages before each task of
   * a tenant. Otherwise it would learn that another tenant is waiting only after the last of them.
   *
   * @param load - loads the task's code first, in a turn that no tenant's leaf can join. A leaf
   *   would hold up the load, and could fill the memory while the thread cannot be terminated.
   */
  runTask<T>(
    owner: string,
    task: () => Promise<T>,
    signal: AbortSignal,
    load?: () => Promise<unknown>,
  ): Promise<T> {
    const run = async (): Promise<T> => {
      if (load) await this.run("", load, signal);
      await nextRound();
      return this.run(owner, task, signal);
    };
    return this.#tasks.run(owner, run, signal);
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
        reportProgress();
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
      if (this.#waiting.isEmpty) this.#contestedMs = this.#clock.monotonicMs();
      this.#waiting.add(leaf);
    });
  }

  #begin(owner: string): void {
    this.#owner = owner;
    if (this.#running++ > 0) return;
    this.#turnStartMs = this.#clock.monotonicMs();
    beginWork(owner);
  }

  /**
   * Called when a leaf finishes or yields. Once no leaves are running, hands the thread to the
   * waiting tenant that has had the least time. If only the current tenant is waiting, resumes all
   * of its leaves.
   */
  #rest(): void {
    if (--this.#running > 0) return;
    const owner = this.#owner;
    if (!this.#waiting.hasOtherThan(owner)) {
      while (!this.#waiting.isEmpty) this.#goOn(this.#waiting.take()!);
      return;
    }
    this.#waiting.charge(owner, this.#clock.monotonicMs() - Math.max(this.#turnStartMs, this.#contestedMs));
    this.#goOn(this.#waiting.take()!);
  }

  #goOn({ owner, goOn }: WaitingLeaf): void {
    this.#begin(owner);
    goOn();
  }
}
