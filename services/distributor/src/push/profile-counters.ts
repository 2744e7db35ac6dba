import { labelValue, type Label } from "@hearth/labels";
import { BoundedLabel } from "@hearth/telemetry";
import type { DistributorMetrics } from "../metrics.ts";
import type { PrepareCounts } from "../prepare/index.ts";
import { TenantNames } from "../tenant-names.ts";
import type { UsageVerdict } from "../usage/judge-series.ts";
import { UsageCounters } from "../usage/usage-counters.ts";
import type { JudgedProfile } from "../worker/judge-export.ts";
import type { EncodedExport } from "../worker/prepare-export.ts";
import type { EncodedProfile } from "../worker/prepare-profiles.ts";
import type { PreparedBatch } from "../worker/prepared-batch.ts";

/**
 * Limit of distinct label values that clients choose. Each value adds a dozen lines to a histogram.
 */
const MAX_VALUES = 100;
const MAX_VALUES_PER_TENANT = 20;
const OTHER = "other";

/** Values of the label `defect` and the counts they report. */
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

/** Missing counts are 0. */
type DefectCounts = Partial<Pick<PrepareCounts, (typeof DEFECTS)[number][1]>>;

/**
 * Counts received and discarded profiles. Names chosen by clients are bounded before they become
 * labels.
 */
export class ProfileCounters {
  readonly #metrics: DistributorMetrics;
  readonly #usage: UsageCounters;
  readonly #types = new ClientNames();
  /** Names with their versions. */
  readonly #scopes = new ClientNames();

  constructor(metrics: DistributorMetrics) {
    this.#metrics = metrics;
    this.#usage = new UsageCounters(metrics);
  }

  request(tenant: string, profileCount: number): void {
    this.#metrics.pushBatchSeries.observe({ tenant }, profileCount);
  }

  /** @param reason - value of the label `reason`. */
  discarded(reason: string, tenant: string, amount: { profileCount: number; sizeBytes: number }): void {
    this.#metrics.discardedSamples.inc({ reason, tenant }, amount.profileCount);
    this.#metrics.discardedBytes.inc({ reason, tenant }, amount.sizeBytes);
  }

  /** Counts one profile, also for its usage groups. */
  discardedProfile(reason: string, tenant: string, sizeBytes: number, usage: UsageVerdict | undefined): void {
    this.discarded(reason, tenant, { profileCount: 1, sizeBytes });
    this.#usage.discarded(usage?.groups ?? [], { reason, tenant }, sizeBytes);
  }

  /** @param pushed - `elapsedSeconds` is the profile's share of the time that its task took. */
  prepared(
    tenant: string,
    { counts, batches, usage }: EncodedProfile,
    pushed: { labels: readonly Label[]; sizeBytes: number; elapsedSeconds: number },
  ): void {
    const metrics = this.#metrics;
    const type = { type: this.#types.of(tenant, counts.profileName), tenant };
    metrics.receivedCompressedBytes.observe(type, pushed.sizeBytes);
    metrics.receivedDecompressedBytes.observe(type, counts.decompressedSizeBytes);
    this.#byStage(tenant, counts.decompressedSizeBytes, batches);
    this.#usage.received(usage?.groups ?? [], type, counts.decompressedSizeBytes);
    if (usage === undefined || usage.fate === "keep")
      metrics.decompressedBytesByStage.observe({ tenant, stage: "sampled" }, counts.decompressedSizeBytes);
    if (usage?.fate === "drop" || usage?.fate === "strip")
      this.discardedProfile("dropped_by_sampling_rules", tenant, counts.decompressedSizeBytes, usage);
    metrics.receivedSamples.observe(type, counts.receivedSamples);
    metrics.parseSeconds.observe(type, pushed.elapsedSeconds);
    metrics.profilesReceived.inc({ tenant, ...this.#scopeOf(tenant, pushed.labels) });
    if (counts.numericLabels > 0) metrics.numericLabels.inc({ tenant }, counts.numericLabels);
    this.#defects(tenant, counts);
    if (counts.relabelDroppedSamples > 0 && batches.length === 0) {
      this.discardedProfile("dropped_by_relabel_rules", tenant, counts.decompressedSizeBytes, usage);
    }
  }

  /**
   * Counts an export of OpenTelemetry profiles. Its size is only known for all profiles together.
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
   * Counts an export for the usage groups of its tenant. The profiles share one dictionary, so the
   * size of the export is divided among them by their number of samples.
   */
  judged(tenant: string, judged: readonly JudgedProfile[], decompressedSizeBytes: number): void {
    if (judged.length === 0) this.#usage.received([], { type: "otlp", tenant }, decompressedSizeBytes);
    const samples = judged.reduce((sum, { sampleCount }) => sum + sampleCount, 0);
    for (const { profileName, sampleCount, verdict } of judged) {
      const sizeBytes = samples === 0 ? 0 : Math.round((decompressedSizeBytes * sampleCount) / samples);
      this.#usage.received(verdict.groups, { type: this.#types.of(tenant, profileName), tenant }, sizeBytes);
      if (verdict.fate === "drop" || verdict.fate === "strip")
        this.discardedProfile("dropped_by_sampling_rules", tenant, sizeBytes, verdict);
      if (verdict.fate === "refuse")
        this.discardedProfile("ingest_limit_reached", tenant, sizeBytes, verdict);
    }
  }

  /**
   * Counts batches of an export that are not stored. Since a batch does not record which rows came
   * from the same profile, each row counts as a profile.
   */
  refusedBatches(reason: string, tenant: string, batches: readonly PreparedBatch[]): void {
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

/** Names chosen by clients, bounded per tenant and in total. */
class ClientNames {
  readonly #ofTenants = new TenantNames(MAX_VALUES_PER_TENANT, OTHER);
  readonly #all = new BoundedLabel(MAX_VALUES, OTHER);

  of(tenant: string, name: string): string {
    const passed = this.#ofTenants.of(tenant, name);
    return passed === OTHER ? OTHER : this.#all.of(passed);
  }
}
