import {
  DeadlineExceededError,
  InvalidArgumentError,
  type ResourceExhaustedError,
  RETRY_AFTER_MS,
  UnavailableError,
} from "@hearth/errors";
import { MAX_GZIP_OVERHEAD_BYTES } from "@hearth/pprof";
import { childController, deadline, untilAborted, type Clock, type Random } from "@hearth/runtime";
import type { LimitsSource } from "@hearth/tenant-limits";
import type { Aggregator } from "../aggregation/aggregator.ts";
import { isAggregated, keyedBatches } from "../aggregation/keyed-batch.ts";
import type { StoreOutcome } from "../batch.ts";
import type { DistributorSettings } from "../config.ts";
import type { BatchSender } from "../delivery/batch-sender.ts";
import { IngestionQuota } from "../limits/ingestion-quota.ts";
import { SeriesLimits } from "../limits/series-limits.ts";
import { prepareLimitsOf, relabelConfigOf } from "../limits/tenant-rules.ts";
import type { DistributorMetrics } from "../metrics.ts";
import { ExpansionBudget } from "../prepare/expansion-budget.ts";
import { uploadIdOf, type PrepareInput, type PushedProfile, type RejectedProfile } from "../prepare/index.ts";
import type { EncodedExport, PushedExport } from "../worker/prepare-export.ts";
import type { EncodedOutcome, EncodedProfile } from "../worker/prepare-profiles.ts";
import type { PreparedBatch } from "../worker/prepared-batch.ts";
import type { Preparer } from "../worker/preparer.ts";
import { Admission, type Push } from "./admission.ts";
import { EqualProfiles, type TrackedPush } from "./equal-profiles.ts";
import { estimateDecompressedBytes } from "./estimate-size.ts";
import { ProfileCounters } from "./profile-counters.ts";
import type { ExportOutcome, PushOutcomes } from "./push-outcome.ts";
import { runInLanes } from "./run-in-lanes.ts";
import { concurrencyOf, splitIntoTasks } from "./split-tasks.ts";
import { UnreadableProfileError } from "./unreadable-profile-error.ts";
import { UsageGate } from "./usage-gate.ts";

export interface DistributorDeps {
  readonly preparer: Preparer;
  readonly sender: BatchSender;
  readonly aggregator: Aggregator;
  readonly limits: LimitsSource;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: DistributorMetrics;
}

interface Prepared {
  readonly outcome: EncodedOutcome;
  /** The error for the client, if the profile was rejected. */
  readonly error: Error | undefined;
}

/** A prepared profile that is within all limits. */
interface Accepted {
  /** The index of the profile within the push. */
  readonly index: number;
  readonly profile: PushedProfile;
  readonly encoded: EncodedProfile;
}

/**
 * The outcome of storing a profile. It is a promise if one of the profile's batches is still being
 * held for aggregation.
 */
type PendingOutcome = StoreOutcome | Promise<StoreOutcome>;

const MIB = 2 ** 20;

/**
 * Admits pushed profiles, prepares them in worker threads and sends their batches to segment
 * writers.
 */
export class Distributor {
  readonly #deps: DistributorDeps;
  readonly #timeoutMs: number;
  readonly #maxProfiles: number;
  readonly #counters: ProfileCounters;
  readonly #admission: Admission;
  readonly #usage: UsageGate;
  readonly #seriesLimits: SeriesLimits;
  readonly #equalProfiles: EqualProfiles;

  constructor(
    settings: Pick<DistributorSettings, "pushTimeoutMs" | "maxProfilesPerPush">,
    deps: DistributorDeps,
  ) {
    this.#deps = deps;
    this.#timeoutMs = settings.pushTimeoutMs;
    this.#maxProfiles = settings.maxProfilesPerPush;
    this.#counters = new ProfileCounters(deps.metrics);
    const quota = new IngestionQuota(deps);
    this.#admission = new Admission({ clock: deps.clock, counters: this.#counters, quota });
    this.#seriesLimits = new SeriesLimits(deps);
    this.#equalProfiles = new EqualProfiles(deps);
    this.#usage = new UsageGate({ quota, random: deps.random });
  }

  /** Returns the tenant's size limit for a request body as received, or 0 if there is no limit. */
  maxBodyBytes(tenant: string): number {
    return this.#deps.limits.limitsFor(tenant).ingestionBodyLimitMb * MIB;
  }

  /**
   * Returns the tenant's size limit for a multipart form, or 0 if there is no limit. The limit
   * leaves room for two profiles, because a form may have both a `profile` and a `prev_profile`
   * part.
   */
  maxFormBytes(tenant: string): number {
    const { maxProfileSizeBytes } = this.#deps.limits.limitsFor(tenant);
    const maxBodyBytes = this.maxBodyBytes(tenant);
    if (maxProfileSizeBytes === 0) return maxBodyBytes;
    return Math.min(maxBodyBytes || Infinity, 2 * (maxProfileSizeBytes + MAX_GZIP_OVERHEAD_BYTES));
  }

  /**
   * Stores the profiles of one request. Each profile succeeds or fails independently. If the
   * request is rejected as a whole, this method throws and nothing is stored.
   *
   * @returns the outcome of each profile, in order.
   * @throws {InvalidArgumentError} if the request as a whole is invalid.
   * @throws {ResourceExhaustedError} if the tenant is over its quota or rate limit.
   */
  async push(tenant: string, profiles: readonly PushedProfile[], signal: AbortSignal): Promise<PushOutcomes> {
    if (profiles.length === 0) throw new InvalidArgumentError("no profiles received");
    if (profiles.length > this.#maxProfiles) throw tooManyProfiles(profiles.length, this.#maxProfiles);
    return this.#equalProfiles.track({ tenant, profiles }, signal, {
      store: (tracked) => this.#store(tenant, profiles, tracked, signal),
      isStored: (outcomes) => outcomes.every((error) => error === undefined),
    });
  }

  async #store(
    tenant: string,
    profiles: readonly PushedProfile[],
    { numberProfiles, receivedNanos }: TrackedPush,
    signal: AbortSignal,
  ): Promise<PushOutcomes> {
    const push = this.#startPush(tenant, profiles.length, receivedNanos);
    this.#admission.checkEstimate(push, {
      receivedBytes: sum(profiles, ({ body }) => body.length),
      estimatedBytes: sum(profiles, ({ body }) => estimateDecompressedBytes(body)),
    });
    const outcomes = await this.#withTimeLimit(signal, async (limited) => {
      const prepared = await this.#prepare(push, profiles, limited);
      this.#admission.charge(push, {
        sizeBytes: sum(prepared, decompressedSizeBytes) + sum(profiles, labelBytes),
        ...sizesOf(prepared.flatMap(({ outcome }) => (outcome.type === "rejected" ? [] : outcome.batches))),
      });
      const errors = this.#applyLimits(push, prepared);
      const accepted = prepared.flatMap(({ outcome }, index): Accepted[] =>
        outcome.type === "rejected" || errors[index]
          ? []
          : [{ index, profile: profiles[index]!, encoded: outcome }],
      );
      for (const { profile, encoded } of accepted)
        if (uploadIdOf(profile) === undefined) numberProfiles(encoded.batches);
      return this.#send(push, accepted, errors, limited);
    });
    // The push timeout does not apply to batches that are held for aggregation, so we wait for them
    // outside `#withTimeLimit`.
    if (outcomes.every(isKnown)) return outcomes;
    return untilAborted(Promise.all(outcomes.map(async (outcome) => outcome)), signal);
  }

  /**
   * Stores the profiles in an OpenTelemetry export request. If this method throws, part of the
   * export may already have been stored, but retrying it does not create duplicates.
   *
   * @returns the profiles that were rejected. All other profiles were stored.
   * @throws {InvalidArgumentError} if the body is not a valid export request.
   * @throws {ResourceExhaustedError} if the tenant is over its quota or rate limit.
   * @throws the segment writer's error if a batch could not be stored.
   */
  async pushExport(tenant: string, pushed: PushedExport, signal: AbortSignal): Promise<ExportOutcome> {
    const content = { tenant, profiles: [{ labels: pushed.defaultAttributes ?? [], body: pushed.body }] };
    return this.#equalProfiles.track(content, signal, {
      store: (tracked) => this.#storeExport(tenant, pushed, tracked, signal),
      isStored: () => true,
    });
  }

  async #storeExport(
    tenant: string,
    pushed: PushedExport,
    { numberProfiles, receivedNanos }: TrackedPush,
    signal: AbortSignal,
  ): Promise<ExportOutcome> {
    const push = this.#startPush(tenant, 1, receivedNanos);
    const { length: receivedBytes } = pushed.body;
    const estimatedBytes = estimateDecompressedBytes(pushed.body);
    this.#admission.checkEstimate(push, { receivedBytes, estimatedBytes });
    return this.#withTimeLimit(signal, async (limited) => {
      const prepared = await this.#prepareExport(push, pushed, limited);
      const refused = this.#usage.chargeExport(push, prepared.judged);
      this.#admission.charge(push, {
        sizeBytes: prepared.decompressedSizeBytes,
        ...sizesOf(prepared.batches),
      });
      if (!prepared.hasUploadIds) numberProfiles(prepared.batches);
      await this.#sendExport(push, prepared.batches, limited);
      return exportOutcome(prepared, refused);
    });
  }

  /**
   * Runs `work` under the push timeout. A timeout is reported as `unavailable`, so that the client
   * retries.
   */
  async #withTimeLimit<T>(signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    using timeout = deadline(this.#timeoutMs, this.#deps.clock, signal);
    try {
      return await work(timeout.signal);
    } catch (error) {
      if (signal.aborted || !(error instanceof DeadlineExceededError)) throw error;
      throw new UnavailableError(
        `timed out storing the profiles: timeout_ms=${this.#timeoutMs} (-distributor.push.timeout); retry`,
        { cause: error, retryAfterMs: RETRY_AFTER_MS },
      );
    }
  }

  #startPush(tenant: string, profileCount: number, receivedNanos: bigint): Push {
    this.#counters.request(tenant, profileCount);
    return { tenant, profileCount, receivedNanos, limits: this.#deps.limits.limitsFor(tenant) };
  }

  #prepareRulesOf({
    tenant,
    limits,
    receivedNanos,
  }: Push): Pick<PrepareInput, "tenant" | "limits" | "nowNanos"> {
    return { tenant, limits: prepareLimitsOf(limits), nowNanos: receivedNanos };
  }

  /**
   * Prepares the profiles in worker threads, splitting the work into tasks. The main thread builds
   * the inputs and records the metrics one task at a time, because handling thousands of profiles
   * at once would block other requests.
   */
  async #prepare(push: Push, profiles: readonly PushedProfile[], signal: AbortSignal): Promise<Prepared[]> {
    const { clock, preparer } = this.#deps;
    const relabel = relabelConfigOf(push.limits);
    const rules = this.#prepareRulesOf(push);
    const usage = this.#usage.taskOf(push);
    const budget = new ExpansionBudget();
    using stop = childController(signal);
    const prepareTask = async (task: readonly PushedProfile[]): Promise<Prepared[]> => {
      const inputs = task.map((profile): PrepareInput => ({
        ...profile,
        ...rules,
        body: truncateOversized(profile.body, rules.limits),
      }));
      const startMs = clock.monotonicMs();
      const outcomes = await preparer.prepareProfiles({ inputs, relabel, usage }, stop.signal);
      const elapsedSeconds = (clock.monotonicMs() - startMs) / 1000 / task.length;
      return outcomes.map((outcome, index) => {
        this.#countPrepared(push.tenant, task[index]!, outcome, elapsedSeconds);
        if (outcome.type === "prepared")
          budget.addProfile(outcome.counts.decompressedSizeBytes, outcome.batches);
        return { outcome, error: outcome.type === "rejected" ? rejectionError(outcome) : undefined };
      });
    };
    try {
      return (await runInLanes(splitIntoTasks(profiles), concurrencyOf(push.limits), prepareTask)).flat();
    } catch (error) {
      stop.abort(error);
      throw error;
    }
  }

  #countPrepared(
    tenant: string,
    { labels, body }: PushedProfile,
    outcome: EncodedOutcome,
    elapsedSeconds: number,
  ): void {
    if (outcome.type === "prepared") {
      this.#counters.prepared(tenant, outcome, { labels, sizeBytes: body.length, elapsedSeconds });
      return;
    }
    const sizeBytes = outcome.decompressedSizeBytes || body.length;
    this.#counters.discardedProfile(outcome.reason, tenant, sizeBytes, outcome.usage);
  }

  async #prepareExport(push: Push, pushed: PushedExport, signal: AbortSignal): Promise<EncodedExport> {
    const { clock, preparer } = this.#deps;
    const { tenant, limits } = push;
    const startMs = clock.monotonicMs();
    const prepared = await preparer.prepareExport(
      {
        ...pushed,
        ...this.#prepareRulesOf(push),
        attributes: { allowed: limits.otlpAllowedAttributes, denied: limits.otlpDeniedAttributes },
        relabel: relabelConfigOf(limits),
        usage: this.#usage.taskOf(push),
        maxSizeBytes: this.maxBodyBytes(tenant),
      },
      signal,
    );
    const elapsedSeconds = (clock.monotonicMs() - startMs) / 1000;
    this.#counters.exported(tenant, prepared, { sizeBytes: pushed.body.length, elapsedSeconds });
    for (const { reason } of prepared.rejections) {
      this.#counters.discardedProfile(reason, tenant, 0, undefined);
    }
    this.#counters.judged(tenant, prepared.judged, prepared.decompressedSizeBytes);
    return prepared;
  }

  /**
   * Checks each prepared profile against the usage group quotas and the series limits. Returns one
   * entry per profile: an error if the profile is rejected, or undefined if it may be stored.
   */
  #applyLimits(push: Push, prepared: readonly Prepared[]): StoreOutcome[] {
    const checkQuota = this.#usage.quotaCheckOf(push);
    return prepared.map(({ outcome, error }) => {
      if (outcome.type === "rejected") return error;
      const quotaError = checkQuota(outcome.usage);
      if (quotaError) return this.#refuse("ingest_limit_reached", quotaError, push, outcome);
      const limitError = this.#seriesLimits.admit(push.tenant, push.limits, outcome.batches);
      return limitError && this.#refuse("series_limit", limitError, push, outcome);
    });
  }

  #refuse(reason: string, error: Error, { tenant }: Push, { counts, usage }: EncodedProfile): Error {
    this.#counters.discardedProfile(reason, tenant, counts.decompressedSizeBytes, usage);
    return error;
  }

  /**
   * Sends the batches of all accepted profiles together, so that each shard receives a single
   * request.
   *
   * @param errors - the rejection error for each profile in the push, or undefined if the profile
   *   was accepted.
   * @returns the outcome of each profile in the push.
   */
  async #send(
    { tenant, limits }: Push,
    accepted: readonly Accepted[],
    errors: readonly StoreOutcome[],
    signal: AbortSignal,
  ): Promise<PendingOutcome[]> {
    const { aggregator, sender } = this.#deps;
    const stored: PendingOutcome[] = isAggregated(limits)
      ? await aggregator.send(
          tenant,
          accepted.flatMap(({ encoded, profile }) => keyedBatches(tenant, encoded, profile.labels, limits)),
          limits,
          signal,
        )
      : await sender.send(
          tenant,
          accepted.flatMap(({ encoded }) => encoded.batches),
          limits,
          signal,
        );
    const outcomes: PendingOutcome[] = [...errors];
    const indexes = accepted.flatMap(({ index, encoded }) => encoded.batches.map(() => index));
    for (const [position, index] of indexes.entries())
      outcomes[index] = firstError(outcomes[index], stored[position]);
    return outcomes;
  }

  /**
   * Checks an export's batches against the series limits, and sends the batches that pass.
   *
   * @throws the first error if any batch was rejected or could not be stored. The remaining batches
   *   are still stored.
   */
  async #sendExport(push: Push, batches: readonly PreparedBatch[], signal: AbortSignal): Promise<void> {
    const { tenant, limits } = push;
    const limitErrors = batches.map((batch) => this.#seriesLimits.admit(tenant, limits, [batch]));
    const accepted = batches.filter((_, index) => !limitErrors[index]);
    const refused = batches.filter((_, index) => limitErrors[index]);
    const stored = await this.#deps.sender.send(tenant, accepted, limits, signal);
    this.#counters.refusedBatches("series_limit", tenant, refused);
    const error = [...stored, ...limitErrors].find((outcome) => outcome !== undefined);
    if (error) throw error;
  }
}

/**
 * Builds the outcome of an export, listing both invalid and over-quota profiles as rejections.
 *
 * @param refused - the quota errors, keyed by the profile's index in the export.
 * @throws {ResourceExhaustedError} if every profile is over a quota.
 */
function exportOutcome(
  { receivedProfiles, rejections, unlistedRejections, warnings }: EncodedExport,
  refused: ReadonlyMap<number, ResourceExhaustedError>,
): ExportOutcome {
  const [quotaError] = refused.values();
  if (quotaError && refused.size === receivedProfiles) throw quotaError;
  const overQuota = Array.from(refused, ([index, { message }]) => ({ index, message }));
  return {
    receivedProfiles,
    rejections: [...rejections, ...overQuota].sort((a, b) => a.index - b.index),
    unlistedRejections,
    warnings,
  };
}

/** Combines the outcomes of two batches from the same profile, keeping the first error. */
function firstError(a: PendingOutcome, b: PendingOutcome): PendingOutcome {
  if (a === undefined) return b;
  return a instanceof Promise ? a.then(async (error) => error ?? (await b)) : a;
}

function isKnown(outcome: PendingOutcome): outcome is StoreOutcome {
  return !(outcome instanceof Promise);
}

/**
 * Truncates an oversized body to avoid copying all of it to a worker thread. The truncated body is
 * still one byte over the limit, even allowing for gzip overhead, so the worker rejects it as too
 * large.
 */
function truncateOversized(body: Uint8Array, { maxProfileSizeBytes }: PrepareInput["limits"]): Uint8Array {
  return maxProfileSizeBytes > 0 ? body.subarray(0, maxProfileSizeBytes + MAX_GZIP_OVERHEAD_BYTES + 1) : body;
}

function tooManyProfiles(count: number, limit: number): InvalidArgumentError {
  return new InvalidArgumentError(
    `request has too many profiles: profiles=${count} limit=${limit} (-distributor.push.max-profiles); ` +
      "send them in several requests or raise the limit",
  );
}

function decompressedSizeBytes({ outcome }: Prepared): number {
  return outcome.type === "rejected" ? outcome.decompressedSizeBytes : outcome.counts.decompressedSizeBytes;
}

function labelBytes({ labels }: PushedProfile): number {
  return sum(labels, ({ name, value }) => Buffer.byteLength(name) + Buffer.byteLength(value));
}

function sizesOf(batches: readonly PreparedBatch[]): { indexedBytes: number; preparedBytes: number } {
  return {
    indexedBytes: indexedBytesOf(batches),
    preparedBytes: sum(batches, ({ columns }) => columns.length),
  };
}

/**
 * Returns the total size of the service names and profile type names in the batches. The
 * metastore's index stores these names for each block. A name that appears in several batches is
 * counted once.
 */
function indexedBytesOf(batches: readonly PreparedBatch[]): number {
  const texts = new Set(batches.flatMap(({ serviceName, profileTypes }) => [serviceName, ...profileTypes]));
  return sum([...texts], (text) => Buffer.byteLength(text));
}

function rejectionError({ isUnreadable, message }: RejectedProfile): Error {
  return isUnreadable ? new UnreadableProfileError(message) : new InvalidArgumentError(message);
}

function sum<T>(items: readonly T[], sizeOf: (item: T) => number): number {
  return items.reduce((total, item) => total + sizeOf(item), 0);
}
