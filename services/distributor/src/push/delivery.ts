import type { ThrottledError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { Push } from "../admit/admission.ts";
import { type FetchIndexUsage, IndexQuota } from "../admit/index-quota.ts";
import type { UsageGroupLimiter } from "../admit/usage-group-limiter.ts";
import type { ProfileCounters } from "../admit/profile-counters.ts";
import { SeriesLimits } from "../admit/series-limits.ts";
import type { ArrivalReport } from "../arrivals/report.ts";
import { keyedBatches, type Aggregator } from "../deliver/aggregator.ts";
import { isAggregated } from "../prepare/tenant-rules.ts";
import type { BatchSender } from "../deliver/batch-sender.ts";
import type { PreparedBatch, StoreOutcome } from "../prepare/batch.ts";
import { uploadIdOf } from "../prepare/pprof/prepare-input.ts";
import type { EncodedProfile } from "../prepare/prepare-profiles.ts";
import type { AssignProfileIds } from "./retry-detector.ts";
import { batchesOf, reportBatches, splitIntoChunks, type Prepared } from "./prepared.ts";
import { isClientError, type PushOutcomes } from "./push-outcome.ts";

export interface DeliveryDeps {
  readonly sender: BatchSender;
  readonly aggregator: Aggregator;
  /** Called with the build IDs of the binaries that have unnamed frames in accepted profiles. */
  readonly onBinaries?: ((tenant: string, buildIds: readonly string[]) => void) | undefined;
  /**
   * Asks how much of the metastore's index a tenant uses. Without it, `IndexQuota` counts only the
   * pushes that this distributor has seen.
   */
  readonly fetchIndexUsage?: FetchIndexUsage | undefined;
  readonly clock: Clock;
}

/** A prepared profile that is within all limits. */
interface Accepted {
  /** The index of the profile within the push. */
  readonly index: number;
  readonly profile: Prepared["profile"];
  readonly encoded: EncodedProfile;
}

/** The outcome of storing a profile, or a promise of it while a batch waits for aggregation. */
export type PendingOutcome = StoreOutcome | Promise<StoreOutcome>;

/** The profiles of one push, after the limits have been applied. */
export interface Checked {
  readonly accepted: readonly Accepted[];
  /** The error for each profile of the push, or undefined if it is accepted. */
  readonly errors: readonly StoreOutcome[];
}

/** Applies the limits that depend on a profile's content, and sends the batches that pass. */
export class Delivery {
  readonly #deps: DeliveryDeps;
  readonly #counters: ProfileCounters;
  readonly #metering: UsageGroupLimiter;
  readonly #seriesLimits: SeriesLimits;
  readonly #indexQuota: IndexQuota;

  constructor(deps: DeliveryDeps & { counters: ProfileCounters; metering: UsageGroupLimiter }) {
    this.#deps = deps;
    this.#counters = deps.counters;
    this.#metering = deps.metering;
    this.#seriesLimits = new SeriesLimits(deps);
    this.#indexQuota = new IndexQuota(deps);
  }

  /** Fetches what {@link check} needs from the metastore's index. It rarely has to wait. */
  lookUp(push: Push, prepared: readonly Prepared[]): Promise<void> | undefined {
    return this.#indexQuota.lookUp(push, prepared.flatMap(batchesOf));
  }

  /** Selects the profiles that are within the tenant's limits, and gives them their final IDs. */
  check(push: Push, prepared: readonly Prepared[], assignProfileIds: AssignProfileIds): Checked {
    const errors = this.#applyLimits(push, prepared);
    const accepted = prepared.flatMap(({ profile, outcome }, index): Accepted[] =>
      outcome.type === "rejected" || errors[index] ? [] : [{ index, profile, encoded: outcome }],
    );
    for (const { profile, encoded } of accepted)
      if (uploadIdOf(profile) === undefined) assignProfileIds(encoded.batches, encoded.isUnique === true);
    return { accepted, errors };
  }

  /**
   * Sends the accepted profiles of a tenant's pushes together, so that each shard receives a single
   * request.
   *
   * @returns for each push, the outcome of each of its profiles.
   */
  async send(
    { tenant, limits }: Push,
    pushes: readonly Checked[],
    signal: AbortSignal,
  ): Promise<PendingOutcome[][]> {
    const { aggregator, sender } = this.#deps;
    const all = pushes.flatMap(({ accepted }) => accepted);
    const batches = all.flatMap(({ encoded }) => encoded.batches);
    this.#reportBinaries(tenant, batches);
    const stored: PendingOutcome[] = isAggregated(limits)
      ? await aggregator.send(
          tenant,
          all.flatMap(({ encoded, profile }) => keyedBatches(tenant, encoded, profile.labels, limits)),
          limits,
          signal,
        )
      : await sender.send(tenant, batches, limits, signal);
    let position = 0;
    return pushes.map(({ accepted, errors }) => {
      const outcomes: PendingOutcome[] = [...errors];
      for (const { index, encoded } of accepted)
        for (const end = position + encoded.batches.length; position < end; position++)
          outcomes[index] = firstError(outcomes[index], stored[position]);
      return outcomes;
    });
  }

  /**
   * Checks an OTLP export's batches against the series limits, and sends the batches that pass.
   *
   * @param withTimeLimit - limits the time for each chunk of a large export.
   * @throws the first error if any batch was rejected or could not be stored. Other batches may
   *   still be stored.
   */
  async sendExport(
    push: Push,
    batches: readonly PreparedBatch[],
    report: ArrivalReport,
    withTimeLimit: <T>(work: (signal: AbortSignal) => Promise<T>) => Promise<T>,
  ): Promise<void> {
    const { tenant, limits } = push;
    await this.#indexQuota.lookUp(push, batches);
    const limitErrors = batches.map((batch) => this.#admit(push, [batch]));
    const accepted = batches.filter((_, index) => !limitErrors[index]);
    const rejected = batches.filter((_, index) => limitErrors[index]);
    this.#reportBinaries(tenant, accepted);
    const stored: StoreOutcome[] = [];
    for (const chunk of splitIntoChunks(accepted, (batch) => [batch])) {
      // The client will send everything again, so it need not wait for the remaining chunks.
      const failure = stored.find((error) => error && !isClientError(error));
      const outcomes = failure
        ? chunk.map(() => failure)
        : await withTimeLimit((signal) => this.#deps.sender.send(tenant, chunk, limits, signal));
      for (const outcome of outcomes) stored.push(outcome);
    }
    this.#counters.rejectedBatches("series_limit", tenant, rejected);
    reportBatches(report, [...accepted, ...rejected], [...stored, ...limitErrors.filter(Boolean)]);
    const error = [...stored, ...limitErrors].find((outcome) => outcome !== undefined);
    if (error) throw error;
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
      if (quotaError) return this.#reject(quotaError, push, outcome);
      const limitError = this.#admit(push, outcome.batches);
      return limitError && this.#reject(limitError, push, outcome);
    });
  }

  #admit(push: Push, batches: readonly PreparedBatch[]): ThrottledError | undefined {
    return this.#indexQuota.admit(push, batches, () =>
      this.#seriesLimits.admit(push.tenant, push.limits, batches),
    );
  }

  #reject(error: ThrottledError, { tenant }: Push, { counts, metering }: EncodedProfile): Error {
    this.#counters.discardedProfile(error.rejection.reason, tenant, counts.decompressedSizeBytes, metering);
    return error;
  }

  #reportBinaries(tenant: string, batches: readonly PreparedBatch[]): void {
    for (const { buildIds } of batches) if (buildIds.length > 0) this.#deps.onBinaries?.(tenant, buildIds);
  }
}

/** Combines the outcomes of two batches from the same profile, keeping the first error. */
function firstError(a: PendingOutcome, b: PendingOutcome): PendingOutcome {
  if (a === undefined) return b;
  return a instanceof Promise ? a.then(async (error) => error ?? (await b)) : a;
}

/** Waits for batches that are buffered for aggregation. The push timeout does not apply to them. */
export function settled(outcomes: readonly PendingOutcome[]): PushOutcomes | Promise<PushOutcomes> {
  return outcomes.every(isKnown) ? outcomes : Promise.all(outcomes.map(async (outcome) => outcome));
}

function isKnown(outcome: PendingOutcome): outcome is StoreOutcome {
  return !(outcome instanceof Promise);
}
