import { untilAborted, deadline, type Clock } from "@hearth/runtime";

/** A condition that must hold for requests to succeed. */
export interface ReadinessCheck {
  readonly name: string;
  readonly covers: Coverage;
  /**
   * Returns undefined if the condition holds, otherwise the problem and what to do about it. A
   * rejection counts as a problem. A check never runs twice at the same time, so a check that hangs
   * blocks only one thread.
   */
  readonly check: (signal: AbortSignal) => Promise<string | undefined> | string | undefined;
}

/**
 * Subject of a check: the process itself, the storage that it uses, or other processes that it
 * calls.
 */
export type Coverage = "process" | "storage" | "others";

/**
 * Which checks to run. `all`: every check, to find out whether a request would succeed now. `own`:
 * all except those of other processes, for use between processes that check each other. `process`:
 * only those of the process itself.
 */
export type ReadinessScope = "all" | "own" | "process";

const COVERED: Readonly<Record<ReadinessScope, ReadonlySet<Coverage>>> = {
  all: new Set(["process", "storage", "others"]),
  own: new Set(["process", "storage"]),
  process: new Set(["process"]),
};

export interface CheckResult {
  readonly name: string;
  readonly ready: boolean;
  readonly reason?: string;
}

const CHECK_TIMEOUT_MS = 3_000;
/**
 * How long the result of a check is reused. Checks of the process itself are cheap and run every
 * time.
 */
const RESULT_TTL_MS = 1_000;

/** Evaluates the readiness checks of a process. */
export class Readiness {
  readonly #checks: readonly SharedCheck[];
  #shuttingDown = false;

  /**
   * @param checks - ordered so that each one follows those that it depends on, since the first
   * failed check is reported as the reason.
   */
  constructor(
    checks: readonly ReadinessCheck[],
    clock: Pick<Clock, "monotonicMs" | "sleep">,
    { answerWithinMs = CHECK_TIMEOUT_MS } = {},
  ) {
    this.#checks = checks.map((check) => new SharedCheck(check, clock, answerWithinMs));
  }

  /**
   * Makes the process not ready, so that clients stop sending requests. This is the first step of a
   * shutdown.
   */
  beginShutdown(): void {
    this.#shuttingDown = true;
  }

  /** Returns the results of all checks in `scope`, in order. */
  async evaluate(scope: ReadinessScope = "all"): Promise<CheckResult[]> {
    if (this.#shuttingDown) return [{ name: "process", ready: false, reason: "shutting down" }];
    const covered = COVERED[scope];
    return Promise.all(
      this.#checks.filter(({ covers }) => covered.has(covers)).map((check) => check.result()),
    );
  }
}

/** Runs a check once for all concurrent callers, and reuses its result for a moment. */
class SharedCheck {
  readonly #check: ReadinessCheck;
  readonly #clock: Pick<Clock, "monotonicMs" | "sleep">;
  readonly #answerWithinMs: number;
  #running: { readonly result: Promise<CheckResult>; readonly startMs: number } | undefined;
  #last: { readonly result: CheckResult; readonly atMs: number } | undefined;

  constructor(check: ReadinessCheck, clock: Pick<Clock, "monotonicMs" | "sleep">, answerWithinMs: number) {
    this.#check = check;
    this.#clock = clock;
    this.#answerWithinMs = answerWithinMs;
  }

  get covers(): Coverage {
    return this.#check.covers;
  }

  async result(): Promise<CheckResult> {
    const last = this.#last;
    if (last !== undefined && this.#clock.monotonicMs() - last.atMs < RESULT_TTL_MS) return last.result;
    this.#running ??= { result: this.#run(), startMs: this.#clock.monotonicMs() };
    const { result, startMs } = this.#running;
    using limit = deadline(this.#answerWithinMs, this.#clock);
    try {
      return await untilAborted(result, limit.signal);
    } catch {
      const seconds = Math.round((this.#clock.monotonicMs() - startMs) / 1000);
      return { name: this.#check.name, ready: false, reason: `no result after ${seconds} s` };
    }
  }

  /** Never rejects. */
  async #run(): Promise<CheckResult> {
    const { name, covers, check } = this.#check;
    using limit = deadline(this.#answerWithinMs, this.#clock);
    const reason = await Promise.resolve(limit.signal)
      .then(check)
      .catch((error: unknown) => (error instanceof Error ? error.message : String(error)));
    const result = reason === undefined ? { name, ready: true } : { name, ready: false, reason };
    this.#running = undefined;
    if (covers !== "process") this.#last = { result, atMs: this.#clock.monotonicMs() };
    return result;
  }
}
