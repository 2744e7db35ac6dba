import { createHash } from "node:crypto";
import { CanceledError } from "@hearth/errors";
import type { DueCheck, ServiceAndType } from "@hearth/findings";
import { encodeRecord } from "@hearth/findings/encode-record";
import {
  scaledLimit,
  backoffMs,
  type Clock,
  KeyedSemaphore,
  ByteCache,
  throwIfAborted,
} from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { FindingEntry, StoredFindings } from "@hearth/tenant-store";

import type { FindingsCall } from "../findings-call.ts";
import type { CheckMetrics } from "../metrics.ts";
import { runCheck } from "../queries/run-check.ts";
import { describeSymbols } from "./used-symbols.ts";

/** Calls with the same scope can use each other's results. */
export interface CheckScope {
  readonly tenants: readonly string[];
  /** The matchers that narrow down a service's series. */
  readonly matchers: readonly string[];
}

export interface CheckContext extends CheckScope {
  /** The name or path prefixes with which the tenant has marked functions as its own code. */
  readonly prefixes: readonly string[];
  /** The sequence number of the latest request to delete profiles, as of the start of the call. */
  readonly lastDeletion: number;
}

export interface CheckResult extends FindingEntry {
  /**
   * Whether the result may be stored: it is complete, is not about an anomaly, and is not
   * `isRetrospective` (see `DueCheck`).
   */
  readonly isStorable: boolean;
  /** Equal checks have the same key. */
  readonly checkKey: string;
  /** Set if some profiles could not be read. */
  readonly warning: string | undefined;
  /** How many runs of the check in a row had a warning. */
  readonly incompleteCount: number;
  /** The time from which the check is due again, or Infinity if the result is complete. */
  readonly expiresMs: number;
}

export interface CheckRunnerDeps {
  readonly store: Pick<StoredFindings, "withoutDeleted">;
  readonly clock: Clock;
  readonly metrics: CheckMetrics;
  readonly logger: Logger;
}

export const CHECKS_PER_TENANT = 3;
const CHECKS_PER_PROCESS = 8;
const MEMORY_BYTES = 16 * 2 ** 20;
const SCOPE_BYTES = 2 * 2 ** 20;
/** The memory that a result takes besides its ID and its JSON. */
const RESULT_BYTES = 400;
const FAILURE_BYTES = 2 ** 20;
const RETRY_AFTER_MS = 10 * 60_000;
/** An incomplete result is used for longer each time, because a block may be corrupt for good. */
const INCOMPLETE_LIFETIME = { minBackoffMs: 60_000, maxBackoffMs: 30 * 60_000 };

/**
 * Runs checks for regressions. Calls that need the same check share one run, which goes on if they
 * stop waiting. Recent results stay in memory. Those for a narrow selector or for several tenants
 * are kept only there, and never in the bucket.
 */
export class CheckRunner implements AsyncDisposable {
  readonly #deps: CheckRunnerDeps;
  readonly #results = new ByteCache<readonly CheckResult[]>(
    Math.max(scaledLimit(MEMORY_BYTES), 3 * SCOPE_BYTES),
  );
  readonly #failuresMs = new ByteCache<number>(FAILURE_BYTES);
  readonly #running = new Map<string, Promise<CheckResult>>();
  readonly #slots = new KeyedSemaphore({ perKey: CHECKS_PER_TENANT, total: CHECKS_PER_PROCESS });
  readonly #stop = new AbortController();

  constructor(deps: CheckRunnerDeps) {
    this.#deps = deps;
  }

  /** Returns the results in memory, without those that may stem from deleted profiles. */
  recent(scope: CheckScope, signal: AbortSignal): Promise<readonly CheckResult[]> {
    return this.#deps.store.withoutDeleted(scope.tenants, this.#results.get(scopeKey(scope)) ?? [], signal);
  }

  /** Drops results from memory, because the bucket has them or because they are outdated. */
  drop(scope: CheckScope, unwanted: readonly FindingEntry[]): void {
    const dropped = new Set(unwanted);
    this.#remember(scope, (results) => results.filter((result) => !dropped.has(result)));
  }

  hasFailedRecently(scope: CheckScope, due: DueCheck): boolean {
    const failedMs = this.#failuresMs.peek(failureKey(scope, due)) ?? -Infinity;
    return this.#deps.clock.monotonicMs() - failedMs < RETRY_AFTER_MS;
  }

  run(context: CheckContext, due: DueCheck, call: FindingsCall): Promise<CheckResult> {
    const key = hashOf([context, due.serviceName, due.profileTypeId, due.check]);
    // The check may have finished since the caller asked for the recent results.
    const finished = this.#results.peek(scopeKey(context))?.find(({ checkKey }) => checkKey === key);
    if (finished && this.#deps.clock.nowMs() < finished.expiresMs) return Promise.resolve(finished);
    const running =
      this.#running.get(key) ??
      this.#slots
        .run(context.tenants.join("|"), () => this.#run(context, due, key, call), this.#stop.signal)
        .finally(() => this.#running.delete(key));
    // All callers may have stopped waiting before the check fails.
    running.catch(() => undefined);
    this.#running.set(key, running);
    return running;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new CanceledError("the query frontend is stopping"));
    await Promise.allSettled(this.#running.values());
  }

  async #run(
    context: CheckContext,
    due: DueCheck,
    checkKey: string,
    call: FindingsCall,
  ): Promise<CheckResult> {
    const { clock } = this.#deps;
    const { tenants, prefixes, lastDeletion } = context;
    const { type } = due.check;
    const ownCode = ownCodeHash(prefixes);
    try {
      const { warning, ...outcome } = await runCheck(due, prefixes, call.detached(this.#stop.signal));
      const symbols = describeSymbols(outcome.usedIndexes);
      const check = "finding" in outcome.result ? { ...outcome.result, ownCode, symbols } : outcome.result;
      const isIncomplete = warning !== undefined || undefined;
      const record = { ...encodeRecord(due, { ...check, isIncomplete }), symbols };
      const id = due.isRetrospective ? `${record.id} until ${record.endMs}` : record.id;
      const earlier = this.#results
        .peek(scopeKey(context))
        ?.find((other) => isSame(other, { ...record, id }));
      const incompleteCount = warning === undefined ? 0 : (earlier?.incompleteCount ?? 0) + 1;
      const result = {
        ...record,
        id,
        lastDeletion,
        createdMs: clock.nowMs(),
        ownCode,
        isStorable: type !== "anomaly" && !due.isRetrospective && warning === undefined,
        warning,
        incompleteCount,
        expiresMs:
          warning === undefined
            ? Infinity
            : clock.nowMs() + backoffMs(INCOMPLETE_LIFETIME, incompleteCount - 1),
        checkKey,
      };
      this.#remember(context, (results) => [result, ...results.filter((other) => !isSame(other, result))]);
      this.#deps.metrics.checks.inc({ type, result: "success" });
      return result;
    } catch (error) {
      throwIfAborted(this.#stop.signal);
      this.#failuresMs.set(failureKey(context, due), clock.monotonicMs(), 0);
      this.#deps.metrics.checks.inc({ type, result: "failure" });
      this.#deps.logger.warn("a check for regressions failed", {
        tenant: tenants.join("|"),
        service: due.serviceName,
        error,
      });
      throw error;
    }
  }

  #remember(scope: CheckScope, change: (results: readonly CheckResult[]) => readonly CheckResult[]): void {
    const key = scopeKey(scope);
    let bytes = 0;
    const kept = change(this.#results.peek(key) ?? []).filter(
      ({ id, symbols = "", json }) =>
        (bytes += 2 * (id.length + symbols.length + json.length) + RESULT_BYTES) <= SCOPE_BYTES,
    );
    this.#results.set(key, kept, Math.min(bytes, SCOPE_BYTES));
  }
}

/** Hashes the prefixes that mark own code, to tell apart results computed with other prefixes. */
export function ownCodeHash(prefixes: readonly string[]): string {
  return prefixes.length === 0 ? "" : hashOf(prefixes.toSorted());
}

function isSame(a: FindingEntry, b: ServiceAndType & { readonly id: string }): boolean {
  return a.id === b.id && a.serviceName === b.serviceName && a.profileTypeId === b.profileTypeId;
}

function scopeKey({ tenants, matchers }: CheckScope): string {
  return hashOf([tenants, matchers]);
}

function failureKey(scope: CheckScope, { serviceName, profileTypeId, check }: DueCheck): string {
  return hashOf([scopeKey(scope), serviceName, profileTypeId, check.program, check.key, check.timeMs]);
}

function hashOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("base64url").slice(0, 22);
}
