import { untilAborted, deadline, type Clock } from "@hearth/runtime";

/** A condition that must hold for requests to succeed. */
export interface ReadinessCheck<Found extends Problem = Problem> {
  readonly name: string;
  readonly covers: Coverage;
  /**
   * Runs the check, and returns undefined if it passes. If it fails, returns a message that
   * describes the problem and how to fix it. A rejected promise also counts as a failure.
   *
   * A check that finds another dependency at fault returns that dependency's name as well.
   *
   * Runs of the same check never overlap, so a check that hangs ties up at most one thread.
   */
  readonly check: (signal: AbortSignal) => Promise<Found | undefined> | Found | undefined;
}

type Problem = string | { readonly name: string; readonly reason: string };

/**
 * A readiness check examines this process, its storage, or the other processes that it
 * depends on.
 */
export type Coverage = "process" | "storage" | "others";

/**
 * Selects the readiness checks to run:
 *
 * - `all` runs every check, so the result shows whether a request would succeed right now.
 * - `own` checks this process and its storage, but not other processes. Processes use this scope
 *   when they probe each other.
 * - `process` checks only the process itself.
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
 * How long the result of a check is cached. Checks on the process itself are cheap, so they are
 * never cached.
 */
const RESULT_TTL_MS = 1_000;

/** Evaluates the readiness checks of a process. */
export class Readiness {
  readonly #checks: readonly SharedCheck[];
  #shuttingDown = false;

  /**
   * Creates an evaluator for `checks`. If several checks fail, the earliest in the list is reported
   * as the reason why the process is not ready. List each check after its dependencies, so that the
   * reported reason is the root cause.
   */
  constructor(
    checks: readonly ReadinessCheck[],
    clock: Pick<Clock, "monotonicMs" | "sleep">,
    { respondWithinMs = CHECK_TIMEOUT_MS } = {},
  ) {
    this.#checks = checks.map((check) => new SharedCheck(check, clock, respondWithinMs));
  }

  /**
   * Marks the process as not ready, so that clients stop sending requests. This is the first step
   * of a shutdown.
   */
  beginShutdown(): void {
    this.#shuttingDown = true;
  }

  /**
   * Returns the results of all checks in `scope`, in order.
   *
   * @param withinMs - how long to wait for a check, if the caller has less time than usual.
   */
  async evaluate(scope: ReadinessScope = "all", withinMs?: number): Promise<CheckResult[]> {
    if (this.#shuttingDown) return [{ name: "process", ready: false, reason: "shutting down" }];
    const covered = COVERED[scope];
    return Promise.all(
      this.#checks.filter(({ covers }) => covered.has(covers)).map((check) => check.result(withinMs)),
    );
  }
}

/** Wraps a check so that concurrent callers share a single run, and caches the result briefly. */
class SharedCheck {
  readonly #check: ReadinessCheck;
  readonly #clock: Pick<Clock, "monotonicMs" | "sleep">;
  readonly #respondWithinMs: number;
  #running: { readonly result: Promise<CheckResult>; readonly startMs: number } | undefined;
  #last: { readonly result: CheckResult; readonly atMs: number } | undefined;

  constructor(check: ReadinessCheck, clock: Pick<Clock, "monotonicMs" | "sleep">, respondWithinMs: number) {
    this.#check = check;
    this.#clock = clock;
    this.#respondWithinMs = respondWithinMs;
  }

  get covers(): Coverage {
    return this.#check.covers;
  }

  async result(withinMs = this.#respondWithinMs): Promise<CheckResult> {
    const last = this.#last;
    if (last !== undefined && this.#clock.monotonicMs() - last.atMs < RESULT_TTL_MS) return last.result;
    this.#running ??= { result: this.#run(), startMs: this.#clock.monotonicMs() };
    const { result, startMs } = this.#running;
    using limit = deadline(withinMs, this.#clock);
    try {
      return await untilAborted(result, limit.signal);
    } catch {
      const seconds = Math.round((this.#clock.monotonicMs() - startMs) / 1000);
      return { name: this.#check.name, ready: false, reason: `no result after ${seconds} s` };
    }
  }

  /**
   * Runs the check once. Errors are converted to a "not ready" result, so the promise never
   * rejects.
   */
  async #run(): Promise<CheckResult> {
    const { name, covers, check } = this.#check;
    using limit = deadline(this.#respondWithinMs, this.#clock);
    const problem = await Promise.resolve(limit.signal)
      .then(check)
      .catch((error: unknown) => (error instanceof Error ? error.message : String(error)));
    const failure = typeof problem === "string" ? { reason: problem } : problem;
    const result = { name, ready: failure === undefined, ...failure };
    this.#running = undefined;
    if (covers !== "process") this.#last = { result, atMs: this.#clock.monotonicMs() };
    return result;
  }
}
