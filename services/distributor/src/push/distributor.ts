import {
  DeadlineExceededError,
  RejectedError,
  RETRY,
  RETRY_AFTER_MS,
  UnavailableError,
  type ThrottledError,
} from "@hearth/errors";
import { deadline, untilAborted, type Clock, type Random } from "@hearth/runtime";
import type { LimitsSource } from "@hearth/tenant-config/limits";
import { Admission, estimateChargedBytes, type Push } from "../admit/admission.ts";
import { bodyLimitOf, pprofFormLimitOf, type BodyLimit } from "../admit/body-limit.ts";
import { IngestionQuota } from "../admit/ingestion-quota.ts";
import { MeteringGate } from "../admit/metering-gate.ts";
import { ProfileCounters } from "../admit/profile-counters.ts";
import { SeriesLimits } from "../admit/series-limits.ts";
import type { ArrivalReport } from "../arrivals/report.ts";
import type { DistributorSettings } from "../config.ts";
import type { Aggregator } from "../deliver/aggregation/aggregator.ts";
import { isAggregated, keyedBatches } from "../deliver/aggregation/keyed-batch.ts";
import type { BatchSender } from "../deliver/batch-sender.ts";
import type { DistributorMetrics } from "../metrics.ts";
import type { StoreOutcome } from "../prepare/batch.ts";
import { estimateDecompressedBytes } from "../prepare/estimate-size.ts";
import type { EncodedExport, PushedExport } from "../prepare/otlp/prepare-export.ts";
import { uploadIdOf, type PushedProfile } from "../prepare/pprof/prepare-input.ts";
import type { EncodedProfile } from "../prepare/prepare-profiles.ts";
import type { PreparedBatch } from "../prepare/prepared-batch.ts";
import { seriesLabels, type PushedRecording } from "../prepare/recording/pushed-recording.ts";
import type { Preparer } from "../prepare/worker/preparer.ts";
import { copyEnds, EqualProfiles, type NumberProfiles, type TrackedPush } from "./equal-profiles.ts";
import { Preparation } from "./preparation.ts";
import { pushSizeOf, sizesOf, splitIntoRounds, sum, type Prepared } from "./prepared.ts";
import type { ExportOutcome, PushOutcomes, RecordingOutcome } from "./push-outcome.ts";
import { defectWarnings, reportBatches, reportedProfile, reportRecording } from "./reported-profile.ts";

export interface DistributorDeps {
  readonly preparer: Preparer;
  readonly sender: BatchSender;
  readonly aggregator: Aggregator;
  /** Called with the build IDs of the binaries that have unnamed frames in accepted profiles. */
  readonly onBinaries?: ((tenant: string, buildIds: readonly string[]) => void) | undefined;
  readonly limits: LimitsSource;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: DistributorMetrics;
}

/** A prepared profile that is within all limits. */
interface Accepted {
  /** The index of the profile within the push. */
  readonly index: number;
  readonly profile: Prepared["profile"];
  readonly encoded: EncodedProfile;
}

/**
 * The outcome of storing a profile. It is a promise if one of the profile's batches is still being
 * held for aggregation.
 */
type PendingOutcome = StoreOutcome | Promise<StoreOutcome>;

const MIB = 2 ** 20;
/** The time that is added to the push timeout for each MiB of a decompressed recording. */
const PARSING_MS_PER_MIB = 250;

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
  readonly #metering: MeteringGate;
  readonly #preparation: Preparation;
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
    this.#metering = new MeteringGate({ quota, random: deps.random });
    this.#preparation = new Preparation({
      ...deps,
      counters: this.#counters,
      metering: this.#metering,
      maxProfiles: this.#maxProfiles,
    });
  }

  bodyLimit(tenant: string): BodyLimit {
    return bodyLimitOf(this.#deps.limits.limitsFor(tenant));
  }

  pprofFormLimit(tenant: string): BodyLimit {
    return pprofFormLimitOf(this.#deps.limits.limitsFor(tenant));
  }

  /**
   * Stores the profiles of one request. Each profile succeeds or fails independently. If the
   * request is rejected as a whole, this method throws and nothing is stored.
   *
   * @returns the outcome of each profile, in order.
   * @throws {RejectedError} if the request as a whole is invalid.
   * @throws {ThrottledError} if the tenant is over its quota or rate limit.
   */
  async push(
    tenant: string,
    profiles: readonly PushedProfile[],
    signal: AbortSignal,
    report: ArrivalReport = {},
  ): Promise<PushOutcomes> {
    if (profiles.length === 0)
      throw new RejectedError({ reason: "invalid_request", problem: "no profiles received" });
    if (profiles.length > this.#maxProfiles) throw tooManyProfiles(profiles.length, this.#maxProfiles);
    report.profiles = profiles;
    report.outcomes = await this.#equalProfiles.track({ tenant, profiles }, signal, {
      store: (tracked) => this.#store(tenant, profiles, tracked, report, signal),
      isStored: (outcomes) => outcomes.every((error) => error === undefined),
    });
    return report.outcomes;
  }

  async #store(
    tenant: string,
    profiles: readonly PushedProfile[],
    { numberProfiles, receivedNanos }: TrackedPush,
    report: ArrivalReport,
    signal: AbortSignal,
  ): Promise<PushOutcomes> {
    const push = this.#startPush(tenant, profiles.length, receivedNanos);
    this.#admission.checkEstimate(push, {
      receivedBytes: sum(profiles, ({ body }) => body.length),
      estimatedBytes: sum(profiles, ({ body }) => estimateChargedBytes(body, push.limits)),
    });
    const outcomes = await this.#withTimeLimit(signal, async (limited) => {
      const prepared = await this.#preparation.profiles(push, profiles, limited);
      report.profiles = prepared.map(reportedProfile);
      this.#admission.charge(push, pushSizeOf(prepared));
      return this.#deliver(push, prepared, numberProfiles, limited);
    });
    return settled(outcomes, signal);
  }

  /**
   * Stores the profiles in a recording. If the recording is invalid, nothing is stored and the
   * result has a single outcome.
   *
   * @throws {ThrottledError} if the tenant is over its quota or rate limit.
   */
  async pushRecording(
    tenant: string,
    pushed: PushedRecording,
    signal: AbortSignal,
    report: ArrivalReport = {},
  ): Promise<RecordingOutcome> {
    // Copy the ends of the body now. By the time a failure is recorded, the body may have been
    // transferred to a worker thread.
    const content = {
      tenant,
      profiles: [{ labels: seriesLabels(pushed.description), body: copyEnds(pushed.body) }],
      isRecording: true,
    };
    return this.#equalProfiles.track(content, signal, {
      store: (tracked) => this.#storeRecording(tenant, pushed, tracked, report, signal),
      isStored: ({ outcomes }) => outcomes.every((error) => error === undefined),
    });
  }

  async #storeRecording(
    tenant: string,
    pushed: PushedRecording,
    { numberProfiles, receivedNanos }: TrackedPush,
    report: ArrivalReport,
    signal: AbortSignal,
  ): Promise<RecordingOutcome> {
    const push = this.#startPush(tenant, 1, receivedNanos);
    // A recording's size says little about its cost, so for now we only check that the tenant's
    // rate limit is not overdrawn.
    this.#admission.checkEstimate(push, { receivedBytes: pushed.body.length, estimatedBytes: 0 });
    const parsingMs = Math.floor(estimateDecompressedBytes(pushed.body) / MIB) * PARSING_MS_PER_MIB;
    const { prepared, sizeBytes, format, warnings } = await this.#withTimeLimit(
      signal,
      (limited) => this.#preparation.recording(push, pushed, limited),
      parsingMs,
    );
    reportRecording(report, { prepared, format, warnings });
    this.#admission.chargeRecording(push, sizeBytes, pushSizeOf(prepared));
    const outcomes: PendingOutcome[] = [];
    for (const round of splitIntoRounds(prepared))
      outcomes.push(
        ...(await this.#withTimeLimit(signal, (limited) =>
          this.#deliver(push, round, numberProfiles, limited),
        )),
      );
    report.outcomes = await settled(outcomes, signal);
    return { outcomes: report.outcomes, warnings };
  }

  /**
   * Stores the profiles in an OpenTelemetry export request. If this method throws, part of the
   * export may already have been stored, but retrying it does not create duplicates.
   *
   * @returns the profiles that were rejected. All other profiles were stored.
   * @throws {RejectedError} if the body is not a valid export request.
   * @throws {ThrottledError} if the tenant is over its quota or rate limit.
   * @throws the segment writer's error if a batch could not be stored.
   */
  async pushExport(
    tenant: string,
    pushed: PushedExport,
    signal: AbortSignal,
    report: ArrivalReport = {},
  ): Promise<ExportOutcome> {
    const content = { tenant, profiles: [{ labels: pushed.defaultAttributes ?? [], body: pushed.body }] };
    return this.#equalProfiles.track(content, signal, {
      store: (tracked) => this.#storeExport(tenant, pushed, tracked, report, signal),
      isStored: () => true,
    });
  }

  async #storeExport(
    tenant: string,
    pushed: PushedExport,
    { numberProfiles, receivedNanos }: TrackedPush,
    report: ArrivalReport,
    signal: AbortSignal,
  ): Promise<ExportOutcome> {
    const push = this.#startPush(tenant, 1, receivedNanos);
    const { length: receivedBytes } = pushed.body;
    const estimatedBytes = estimateDecompressedBytes(pushed.body);
    this.#admission.checkEstimate(push, { receivedBytes, estimatedBytes });
    return this.#withTimeLimit(signal, async (limited) => {
      const prepared = await this.#preparation.otlpExport(push, pushed, limited);
      report.profiles = prepared.reported;
      report.warnings = [...prepared.warnings, ...defectWarnings(prepared.defects)];
      this.#admission.charge(push, {
        sizeBytes: prepared.decompressedSizeBytes,
        ...sizesOf(prepared.batches),
      });
      const refused = this.#metering.chargeExport(push, prepared.judged);
      if (!prepared.hasUploadIds) numberProfiles(prepared.batches, prepared.isUnique);
      await this.#sendExport(push, prepared.batches, report, limited);
      return exportOutcome(prepared, refused);
    });
  }

  /**
   * Runs `work` under the push timeout. A timeout is reported as `unavailable`, so that the client
   * retries.
   */
  async #withTimeLimit<T>(
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<T>,
    extraMs = 0,
  ): Promise<T> {
    using timeout = deadline(this.#timeoutMs + extraMs, this.#deps.clock, signal);
    try {
      return await work(timeout.signal);
    } catch (error) {
      if (signal.aborted || !(error instanceof DeadlineExceededError)) throw error;
      throw new UnavailableError(
        {
          reason: "unavailable",
          problem: `timed out storing the profiles: timeout_ms=${this.#timeoutMs} (-distributor.push.timeout)`,
          setting: "-distributor.push.timeout",
          remedy: RETRY,
        },
        { cause: error, retryAfterMs: RETRY_AFTER_MS },
      );
    }
  }

  #startPush(tenant: string, profileCount: number, receivedNanos: bigint): Push {
    this.#counters.request(tenant, profileCount);
    return { tenant, profileCount, receivedNanos, limits: this.#deps.limits.limitsFor(tenant) };
  }

  /** Sends the prepared profiles that are within the tenant's limits. */
  #deliver(
    push: Push,
    prepared: readonly Prepared[],
    numberProfiles: NumberProfiles,
    signal: AbortSignal,
  ): Promise<PendingOutcome[]> {
    const errors = this.#applyLimits(push, prepared);
    const accepted = prepared.flatMap(({ profile, outcome }, index): Accepted[] =>
      outcome.type === "rejected" || errors[index] ? [] : [{ index, profile, encoded: outcome }],
    );
    for (const { profile, encoded } of accepted)
      if (uploadIdOf(profile) === undefined) numberProfiles(encoded.batches, encoded.isUnique === true);
    return this.#send(push, accepted, errors, signal);
  }

  /**
   * Checks each prepared profile against the usage group quotas and the series limits. Returns one
   * entry per profile: an error if the profile is rejected, or undefined if it may be stored.
   */
  #applyLimits(push: Push, prepared: readonly Prepared[]): StoreOutcome[] {
    const checkQuota = this.#metering.quotaCheckOf(push);
    return prepared.map(({ outcome, error }) => {
      if (outcome.type === "rejected") return error;
      const quotaError = checkQuota(outcome.metering);
      if (quotaError) return this.#refuse(quotaError, push, outcome);
      const limitError = this.#seriesLimits.admit(push.tenant, push.limits, outcome.batches);
      return limitError && this.#refuse(limitError, push, outcome);
    });
  }

  #refuse(error: ThrottledError, { tenant }: Push, { counts, metering }: EncodedProfile): Error {
    this.#counters.discardedProfile(error.rejection.reason, tenant, counts.decompressedSizeBytes, metering);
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
    for (const { encoded } of accepted) this.#noteBinaries(tenant, encoded.batches);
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

  #noteBinaries(tenant: string, batches: readonly PreparedBatch[]): void {
    for (const { buildIds } of batches) if (buildIds.length > 0) this.#deps.onBinaries?.(tenant, buildIds);
  }

  /**
   * Checks an export's batches against the series limits, and sends the batches that pass.
   *
   * @throws the first error if any batch was rejected or could not be stored. The remaining batches
   *   are still stored.
   */
  async #sendExport(
    push: Push,
    batches: readonly PreparedBatch[],
    report: ArrivalReport,
    signal: AbortSignal,
  ): Promise<void> {
    const { tenant, limits } = push;
    const limitErrors = batches.map((batch) => this.#seriesLimits.admit(tenant, limits, [batch]));
    const accepted = batches.filter((_, index) => !limitErrors[index]);
    const refused = batches.filter((_, index) => limitErrors[index]);
    this.#noteBinaries(tenant, accepted);
    const stored = await this.#deps.sender.send(tenant, accepted, limits, signal);
    this.#counters.refusedBatches("series_limit", tenant, refused);
    reportBatches(report, [...accepted, ...refused], [...stored, ...limitErrors.filter(Boolean)]);
    const error = [...stored, ...limitErrors].find((outcome) => outcome !== undefined);
    if (error) throw error;
  }
}

/**
 * Builds the outcome of an export, listing both invalid and over-quota profiles as rejections.
 *
 * @param refused - the quota errors, keyed by the profile's index in the export.
 * @throws {ThrottledError} if every profile is over a quota.
 */
function exportOutcome(
  { receivedProfiles, rejections, unlistedRejections, warnings }: EncodedExport,
  refused: ReadonlyMap<number, ThrottledError>,
): ExportOutcome {
  const [quotaError] = refused.values();
  if (quotaError && refused.size === receivedProfiles) throw quotaError;
  const overQuota = Array.from(refused, ([index, { rejection }]) => ({ ...rejection, index }));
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

/** Waits for batches that are held for aggregation. The push timeout does not apply to them. */
function settled(
  outcomes: readonly PendingOutcome[],
  signal: AbortSignal,
): PushOutcomes | Promise<PushOutcomes> {
  if (outcomes.every(isKnown)) return outcomes;
  return untilAborted(Promise.all(outcomes.map(async (outcome) => outcome)), signal);
}

function isKnown(outcome: PendingOutcome): outcome is StoreOutcome {
  return !(outcome instanceof Promise);
}

function tooManyProfiles(count: number, limit: number): RejectedError {
  return new RejectedError({
    reason: "invalid_request",
    problem: `request has too many profiles: profiles=${count} limit=${limit} (-distributor.push.max-profiles)`,
    setting: "-distributor.push.max-profiles",
    remedy: "send them in several requests or raise the limit",
  });
}
