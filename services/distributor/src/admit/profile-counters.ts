import type { RejectionReason } from "@hearth/errors";
import { labelValue, type Label } from "@hearth/labels";
import { BoundedLabel } from "@hearth/telemetry";
import type { DropReason } from "../arrivals/report.ts";
import type { DistributorMetrics } from "../metrics.ts";
import type { MeteringDecision } from "../prepare/metering/usage-groups.ts";
import type { EvaluatedProfile } from "../prepare/otlp/evaluate-export.ts";
import type { EncodedExport } from "../prepare/otlp/prepare-export.ts";
import type { PrepareCounts } from "../prepare/pprof/prepared-profile.ts";
import type { EncodedProfile } from "../prepare/prepare-profiles.ts";
import type { PreparedBatch } from "../prepare/batch.ts";

/**
 * The cardinality limit for metric labels that hold client-supplied values. Each distinct value
 * adds about a dozen time series to a histogram.
 */
const MAX_VALUES = 100;
const MAX_VALUES_PER_TENANT = 20;
const OTHER = "other";

/** Pairs each value of the `defect` metric label with the `PrepareCounts` field that it reports. */
const DEFECTS = [
  ["negative_value", "negativeValues"],
  ["dangling_reference", "danglingReferences"],
  ["invalid_utf8", "repairedStrings"],
  ["long_string", "truncatedStrings"],
  ["deep_stack", "truncatedStacks"],
  ["long_label_value", "truncatedLabels"],
  ["excess_label", "droppedLabels"],
  ["invalid_span_id", "badSpanIds"],
] as const satisfies readonly (readonly [string, keyof PrepareCounts])[];

/** The values of the `reason` label on the metrics that count discarded profiles. */
type DiscardReason = RejectionReason | DropReason;

/** The number of defects of each kind. A missing field is treated as 0. */
type DefectCounts = Partial<Pick<PrepareCounts, (typeof DEFECTS)[number][1]>>;

/**
 * Records metrics about received and discarded profiles. If a metric label takes its values from
 * clients, we cap the number of distinct values. Bytes are also counted by usage group (a
 * configured set of a tenant's series), which may keep only some of its profiles ("sampling").
 * The other profiles are dropped, or "stripped" to their totals.
 */
export class ProfileCounters {
  readonly #metrics: DistributorMetrics;
  readonly #metering: MeteringCounters;
  readonly #types = new LabelValueLimiter();
  /** Limits the distinct OpenTelemetry scopes (name and version) in metric labels. */
  readonly #scopes = new LabelValueLimiter();

  constructor(metrics: DistributorMetrics) {
    this.#metrics = metrics;
    this.#metering = new MeteringCounters(metrics);
  }

  request(tenant: string, profileCount: number): void {
    this.#metrics.pushBatchSeries.observe({ tenant }, profileCount);
  }

  /** Records the number and size of discarded profiles. */
  discarded(
    reason: DiscardReason,
    tenant: string,
    amount: { profileCount: number; sizeBytes: number },
  ): void {
    this.#metrics.discardedSamples.inc({ reason, tenant }, amount.profileCount);
    this.#metrics.discardedBytes.inc({ reason, tenant }, amount.sizeBytes);
  }

  /** Records one discarded profile, in the metrics of both its tenant and its usage groups. */
  discardedProfile(
    reason: DiscardReason,
    tenant: string,
    sizeBytes: number,
    metering: MeteringDecision | undefined,
  ): void {
    this.discarded(reason, tenant, { profileCount: 1, sizeBytes });
    this.#metering.discarded(metering?.groups ?? [], { reason, tenant }, sizeBytes);
  }

  /**
   * Records the metrics for a successfully prepared profile.
   *
   * @param pushed.elapsedSeconds - this profile's share of the time that the task took on the
   *   worker thread.
   */
  prepared(
    tenant: string,
    { counts, batches, metering }: EncodedProfile,
    pushed: { labels: readonly Label[]; sizeBytes: number; elapsedSeconds: number },
  ): void {
    const metrics = this.#metrics;
    const type = { type: this.#types.of(tenant, counts.profileName), tenant };
    metrics.receivedCompressedBytes.observe(type, pushed.sizeBytes);
    metrics.receivedDecompressedBytes.observe(type, counts.decompressedSizeBytes);
    this.#byStage(tenant, counts.decompressedSizeBytes, batches);
    this.#metering.received(metering?.groups ?? [], type, counts.decompressedSizeBytes);
    if (metering === undefined || metering.action === "keep")
      metrics.decompressedBytesByStage.observe({ tenant, stage: "sampled" }, counts.decompressedSizeBytes);
    if (metering?.action === "drop" || metering?.action === "strip")
      this.discardedProfile("dropped_by_sampling_rules", tenant, counts.decompressedSizeBytes, metering);
    metrics.receivedSamples.observe(type, counts.receivedSamples);
    metrics.parseSeconds.observe(type, pushed.elapsedSeconds);
    metrics.profilesReceived.inc({ tenant, ...this.#scopeOf(tenant, pushed.labels) });
    if (counts.numericLabels > 0) metrics.numericLabels.inc({ tenant }, counts.numericLabels);
    this.#defects(tenant, counts);
    if (counts.relabelDroppedSamples > 0 && batches.length === 0) {
      this.discardedProfile("dropped_by_relabel_rules", tenant, counts.decompressedSizeBytes, metering);
    }
  }

  /**
   * Records the metrics for an OpenTelemetry export. Sizes are recorded for the export as a whole,
   * because the sizes of its individual profiles are not known.
   */
  exported(
    tenant: string,
    encoded: EncodedExport,
    pushed: { sizeBytes: number; elapsedSeconds: number },
  ): void {
    const metrics = this.#metrics;
    const type = { type: "otlp", tenant };
    metrics.receivedCompressedBytes.observe(type, pushed.sizeBytes);
    metrics.receivedDecompressedBytes.observe(type, encoded.decompressedSizeBytes);
    this.#byStage(tenant, encoded.decompressedSizeBytes, encoded.batches);
    metrics.receivedSamples.observe(type, encoded.receivedSamples);
    metrics.parseSeconds.observe(type, pushed.elapsedSeconds);
    const scope = { scope_name: "otlp", scope_version: "" };
    metrics.profilesReceived.inc({ tenant, ...scope }, encoded.receivedProfiles);
    this.#defects(tenant, encoded.defects);
  }

  /**
   * Records an export in the metrics of the tenant's usage groups. The profiles in an export share
   * one dictionary and have no size of their own, so we divide the export's size among them in
   * proportion to their sample counts.
   */
  evaluated(tenant: string, evaluated: readonly EvaluatedProfile[], decompressedSizeBytes: number): void {
    if (evaluated.length === 0) this.#metering.received([], { type: "otlp", tenant }, decompressedSizeBytes);
    const samples = evaluated.reduce((sum, { sampleCount }) => sum + sampleCount, 0);
    for (const { profileName, sampleCount, decision } of evaluated) {
      const sizeBytes = samples === 0 ? 0 : Math.round((decompressedSizeBytes * sampleCount) / samples);
      this.#metering.received(
        decision.groups,
        { type: this.#types.of(tenant, profileName), tenant },
        sizeBytes,
      );
      if (decision.action === "drop" || decision.action === "strip")
        this.discardedProfile("dropped_by_sampling_rules", tenant, sizeBytes, decision);
      if (decision.action === "reject")
        this.discardedProfile("ingest_limit_reached", tenant, sizeBytes, decision);
    }
  }

  /**
   * Records the rejected batches of an export as discarded. Each row is counted as one profile,
   * because a batch does not track which rows came from the same profile.
   */
  rejectedBatches(reason: DiscardReason, tenant: string, batches: readonly PreparedBatch[]): void {
    for (const { rowCount, columns } of batches)
      this.discarded(reason, tenant, { profileCount: rowCount, sizeBytes: columns.length });
  }

  #defects(tenant: string, counts: DefectCounts): void {
    for (const [defect, name] of DEFECTS) {
      const count = counts[name] ?? 0;
      if (count > 0) this.#metrics.profileDefects.inc({ defect, tenant }, count);
    }
  }

  #byStage(tenant: string, receivedBytes: number, batches: readonly PreparedBatch[]): void {
    const { decompressedBytesByStage } = this.#metrics;
    decompressedBytesByStage.observe({ tenant, stage: "received" }, receivedBytes);
    if (batches.length === 0) return;
    const sentBytes = batches.reduce((sum, { columns }) => sum + columns.length, 0);
    decompressedBytesByStage.observe({ tenant, stage: "normalized" }, sentBytes);
  }

  #scopeOf(tenant: string, labels: readonly Label[]): { scope_name: string; scope_version: string } {
    const name = labelValue(labels, "otel.scope.name");
    const version = labelValue(labels, "otel.scope.version");
    return this.#scopes.of(tenant, `${name} ${version}`) === OTHER
      ? { scope_name: OTHER, scope_version: OTHER }
      : { scope_name: name, scope_version: version };
  }
}

/**
 * Limits the number of distinct client-supplied names in a metric label, both per tenant and
 * overall. Names beyond the limit are reported as `other`.
 */
class LabelValueLimiter {
  readonly #ofTenants = new TenantLabelLimiter(MAX_VALUES_PER_TENANT, OTHER);
  readonly #all = new BoundedLabel(MAX_VALUES, OTHER);

  of(tenant: string, name: string): string {
    const passed = this.#ofTenants.of(tenant, name);
    return passed === OTHER ? OTHER : this.#all.of(passed);
  }
}

/**
 * The maximum number of distinct usage groups that the metrics track per tenant. A tenant can
 * configure at most 50 groups, but a group name with label placeholders can expand into many
 * different names.
 */
const MAX_GROUPS = 100;
/**
 * The `usage_group` label value for profiles that belong to no group, and for any groups beyond
 * {@link MAX_GROUPS}. The name is reserved, so tenants cannot use it for a group of their own.
 */
const NO_GROUP = "other";

/** Maintains the byte counters for each usage group: a set of series that is metered together. */
class MeteringCounters {
  readonly #metrics: DistributorMetrics;
  readonly #names = new TenantLabelLimiter(MAX_GROUPS, NO_GROUP);

  constructor(metrics: DistributorMetrics) {
    this.#metrics = metrics;
  }

  /**
   * Adds `bytes` to the received-bytes counter of each group.
   *
   * @param labels - the metric labels. `type` is the profile name, and the caller must limit its
   *   cardinality.
   */
  received(groups: readonly string[], labels: { type: string; tenant: string }, bytes: number): void {
    for (const usage_group of this.#labelsOf(labels.tenant, groups))
      this.#metrics.usageGroupReceivedBytes.inc({ ...labels, usage_group }, bytes);
  }

  discarded(groups: readonly string[], labels: { reason: string; tenant: string }, bytes: number): void {
    for (const usage_group of this.#labelsOf(labels.tenant, groups))
      this.#metrics.usageGroupDiscardedBytes.inc({ ...labels, usage_group }, bytes);
  }

  #labelsOf(tenant: string, groups: readonly string[]): Iterable<string> {
    if (groups.length === 0) return [NO_GROUP];
    // All groups beyond `MAX_GROUPS` map to the same label value. Deduplicate the values so that
    // the bytes are added to that counter only once.
    return new Set(groups.map((group) => this.#names.of(tenant, group)));
  }
}

/** The maximum number of tenants whose label values are tracked. */
const MAX_TENANTS = 10_000;

/**
 * Limits the cardinality of a metric label for each tenant. A tenant's first `capacity` distinct
 * values are kept, and any further values are replaced with `overflow`. One tenant cannot use up
 * another tenant's quota.
 */
class TenantLabelLimiter {
  readonly #capacity: number;
  readonly #overflow: string;
  readonly #names = new Map<string, BoundedLabel>();

  constructor(capacity: number, overflow = "other") {
    this.#capacity = capacity;
    this.#overflow = overflow;
  }

  of(tenant: string, value: string): string {
    let names = this.#names.get(tenant);
    if (!names) {
      if (this.#names.size >= MAX_TENANTS) this.#names.clear();
      this.#names.set(tenant, (names = new BoundedLabel(this.#capacity, this.#overflow)));
    }
    return names.of(value);
  }
}
