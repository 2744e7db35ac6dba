/*
 * Decides when each tenant's rules get a round: a run that evaluates and delivers all the windows
 * of profile time that are due. Rulers (the processes that evaluate recording rules) need no
 * leader: the one that stored a tenant's latest progress starts as soon as a window is due, and the
 * others look about half a window later. They normally find nothing to do, and otherwise take over
 * by doing it.
 */
import { deadline, Semaphore, TaskGroup, throwIfAborted } from "@hearth/runtime";
import type { SmallServiceDeps } from "@hearth/server/small-service";
import { RuleWatch, TenantRules, type TenantRulesDeps } from "@hearth/tenant-store/rules";

import type { RulerLimits, RulerSettings } from "./config.ts";
import { Evaluator, type EvaluatorSettings } from "./evaluator.ts";
import { rulerMetrics } from "./metrics.ts";
import { ProgressStore } from "./progress-store.ts";
import { dueEndMs, dueSinceMs } from "./progress.ts";
import { Receiver, type ReceiverDeps, type ReceiverSettings } from "./remote-write.ts";
import { Round, type RoundDeps, type RoundResult } from "./round.ts";

export interface SchedulerSettings
  extends EvaluatorSettings, ReceiverSettings, Pick<RulerSettings, "maxCatchUpMs"> {}

export interface SchedulerDeps extends SmallServiceDeps, TenantRulesDeps, Pick<ReceiverDeps, "client"> {
  readonly limitsFor: (tenant: string) => RulerLimits;
  /** Without multi-tenancy, the bucket may still hold the rules of other tenants. */
  readonly isServed: (tenant: string) => boolean;
}

/** A round runs one query at a time, so this also limits the load on the query backends. */
const MAX_CONCURRENT_ROUNDS = 8;
const DISCOVERY_TIMEOUT_MS = 10 * 60_000;
const TIMER_MARGIN_MS = 10;

/** Evaluates the recording rules of all tenants in the background. */
export class RuleScheduler implements AsyncDisposable {
  readonly #settings: SchedulerSettings;
  readonly #deps: SchedulerDeps;
  readonly #roundDeps: RoundDeps;
  readonly #tasks: TaskGroup;
  readonly #rounds = new Semaphore(MAX_CONCURRENT_ROUNDS);
  /** The tenants that get rounds, and how far behind each was after its last one. */
  readonly #lagsMs = new Map<string, number>();
  /** The tenants that may have got a rule since their last round began. */
  readonly #woken = new Set<string>();
  /**
   * How long this ruler waits after a window is due, if another ruler stored the latest progress.
   * It is random, so that only one of the waiting rulers takes over.
   */
  readonly #standbyMs: number;

  constructor(settings: SchedulerSettings, deps: SchedulerDeps) {
    const { clock, logger, random, limitsFor } = deps;
    const { intervalMs, maxCatchUpMs } = settings;
    const shared = { ...deps, metrics: rulerMetrics(deps.registry) };
    this.#settings = settings;
    this.#deps = deps;
    this.#standbyMs = intervalMs * (0.4 + 0.3 * random.next());
    this.#tasks = new TaskGroup((task, error) => logger.error("background task failed", { task, error }));
    this.#roundDeps = {
      ...shared,
      ruler: Buffer.from(random.fill(new Uint8Array(8))).toString("hex"),
      rules: new TenantRules(deps),
      store: new ProgressStore(deps),
      evaluator: new Evaluator(settings, shared),
      receiver: settings.remoteWriteUrl === "" ? undefined : new Receiver(settings, shared),
      timingOf: (tenant) => ({
        nowMs: clock.nowMs(),
        delayMs: limitsFor(tenant).rulerEvaluationDelayMs,
        intervalMs,
        maxCatchUpMs,
      }),
    };
  }

  start(): void {
    const { listTenants } = this.#deps;
    const watch = new RuleWatch(this.#deps);
    // Static rules come from a tenant's limit `recording_rules`, and stored rules from the bucket.
    const withStaticRules = async (signal: AbortSignal): Promise<string[]> =>
      (await listTenants(signal)).filter((tenant) => this.#roundDeps.rules.staticRules(tenant).length > 0);
    this.#tasks.spawn("stored rules", (stop) =>
      this.#discover((signal) => watch.changedTenants(signal), stop),
    );
    this.#tasks.spawn("static rules", (stop) => this.#discover(withStaticRules, stop));
  }

  /** Stops at once. Whatever is unfinished is stored, or will be evaluated again. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks.stop();
  }

  async #discover(find: (signal: AbortSignal) => Promise<string[]>, stop: AbortSignal): Promise<never> {
    const { clock, logger, isServed } = this.#deps;
    for (;;) {
      try {
        using limit = deadline(DISCOVERY_TIMEOUT_MS, clock, stop);
        for (const tenant of (await find(limit.signal)).filter(isServed)) this.#wake(tenant);
        this.#updateGauges();
      } catch (error) {
        throwIfAborted(stop);
        logger.warn("cannot find the tenants that have recording rules; will retry", { error });
      }
      await clock.sleep(this.#settings.intervalMs, stop);
    }
  }

  #wake(tenant: string): void {
    this.#woken.add(tenant);
    if (this.#lagsMs.has(tenant)) return;
    this.#lagsMs.set(tenant, 0);
    this.#tasks.spawn("rules", (stop) => this.#follow(tenant, stop));
  }

  /** Gives a tenant rounds for as long as it has rules. */
  async #follow(tenant: string, stop: AbortSignal): Promise<void> {
    const { clock, ruler, timingOf } = this.#roundDeps;
    // If rounds fail from the very first one, the lag counts from now.
    let sinceMs = clock.nowMs();
    for (;;) {
      this.#woken.delete(tenant);
      const { progress, end } = (await this.#runRound(tenant, stop)) ?? {};
      if (end === "done" && progress?.rules.length === 0 && !this.#woken.has(tenant)) break;
      const timing = timingOf(tenant);
      if (progress)
        sinceMs = progress.rules.reduce((ms, rule) => Math.min(ms, dueSinceMs(rule, timing)), timing.nowMs);
      this.#lagsMs.set(tenant, timing.nowMs - sinceMs);
      if (end === "paused") continue;
      const standbyMs = end === "done" && progress?.ruler === ruler ? 0 : this.#standbyMs;
      const waitMs = timing.delayMs + standbyMs;
      const nextMs = dueEndMs({ ...timing, delayMs: waitMs }) + timing.intervalMs + waitMs;
      // Timers may fire slightly early, and the window would then not be due yet.
      await clock.sleep(nextMs - timing.nowMs + TIMER_MARGIN_MS, stop);
    }
    this.#lagsMs.delete(tenant);
  }

  async #runRound(tenant: string, stop: AbortSignal): Promise<RoundResult | undefined> {
    try {
      return await this.#rounds.run(() => new Round(tenant, this.#roundDeps, stop).run(), stop);
    } catch (error) {
      throwIfAborted(stop);
      this.#deps.logger.warn("cannot read or store the progress of recording rules; will retry", {
        tenant,
        error,
      });
      return undefined;
    }
  }

  #updateGauges(): void {
    const { lag, tenants } = this.#roundDeps.metrics;
    lag.set([...this.#lagsMs.values()].reduce((most, ms) => Math.max(most, ms), 0) / 1000);
    tenants.set(this.#lagsMs.size);
  }
}
