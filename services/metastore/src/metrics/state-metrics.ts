import type { BlockIndex } from "../block-index/block-index.ts";
import type { Deletions } from "../deletions/deletions.ts";
import { STATE_NAMES, type LogStatus } from "@hearth/raft-node";
import type { MetastoreMetrics } from "./metrics.ts";
import { ulidTimeMs } from "@hearth/runtime";
import { BoundedLabel } from "@hearth/telemetry";
import type { Compaction } from "../compaction/compaction.ts";
import type { CompactionSettings } from "../compaction/compaction-settings.ts";
import { type JobEvent, levelOf } from "../compaction/job-table.ts";
import { planView } from "../compaction/waiting-blocks.ts";

/**
 * Updates the gauges for the Raft log, the block index and deletions. This is called on each
 * scrape.
 */
export function publishStateMetrics(
  metrics: MetastoreMetrics,
  status: LogStatus,
  { index, deletions }: { readonly index: BlockIndex; readonly deletions: Deletions },
): void {
  metrics.state.reset();
  metrics.state.set({ state: STATE_NAMES[status.role] }, 1);
  metrics.term.set(status.term);
  metrics.firstIndex.set(status.firstIndex);
  metrics.lastIndex.set(status.lastIndex);
  metrics.commitIndex.set(status.commitIndex);
  metrics.appliedIndex.set(status.appliedIndex);
  metrics.indexBlocks.set(index.blockCount);
  metrics.indexPartitions.set(index.partitions().length);
  metrics.indexBytes.set(index.sizeBytes);
  metrics.deletionsInForce.set(deletions.table.inForceCount);
  metrics.deletionBlocks.set(deletions.affected.count);
}

/**
 * The maximum number of tenants that get their own metric series. Any further tenants share a
 * single label value.
 */
const MAX_TENANTS = 1_000;

/** Updates the compaction metrics on each scrape. */
export class CompactionMetrics {
  readonly #metrics: MetastoreMetrics;
  readonly #settings: CompactionSettings;
  readonly #tenants = new BoundedLabel(MAX_TENANTS);

  constructor(metrics: MetastoreMetrics, settings: CompactionSettings) {
    this.#metrics = metrics;
    this.#settings = settings;
  }

  /**
   * Updates the metrics from the compaction state. `nowMs` is the wall clock at the last command.
   */
  publish(compaction: Compaction, nowMs: number): void {
    this.#publishEvents(compaction);
    this.#publishJobs(compaction);
    this.#publishWaiting(compaction, nowMs);
    this.#publishTombstones(compaction);
    this.#metrics.orphanCandidates.set(compaction.orphans.count);
    const quarantined = compaction.notes.all().filter(([, { type }]) => type === "quarantined");
    this.#metrics.quarantinedBlocks.set(quarantined.length + compaction.leftOut.count);
  }

  #publishEvents({ counts }: Compaction): void {
    const { addedJobs, completedJobs, assignedJobs, reassignedJobs, evictedJobs } = this.#metrics;
    const counters: Record<JobEvent, typeof addedJobs> = {
      added: addedJobs,
      completed: completedJobs,
      assigned: assignedJobs,
      reassigned: reassignedJobs,
      evicted: evictedJobs,
    };
    counts.take((event, level, count) => counters[event].inc({ level }, count));
  }

  #publishJobs({ jobs }: Compaction): void {
    const { queuedJobs } = this.#metrics;
    queuedJobs.reset();
    for (const job of jobs.all()) {
      const status = job.worker === "" ? "unassigned" : "in_progress";
      // A job that was postponed after a failure stays `set_aside` even while it is retried.
      // Otherwise, each retry would reset an alert on this status.
      queuedJobs.inc({ level: levelOf(job), status: job.backoff ? "set_aside" : status }, 1);
    }
  }

  #publishWaiting(compaction: Compaction, nowMs: number): void {
    const { waitingBlocks, waitingQueues, waitingBatches, oldestWaiting } = this.#metrics;
    for (const gauge of [waitingBlocks, waitingQueues, waitingBatches, oldestWaiting]) gauge.reset();
    const oldestMs = new Map<string, number>();
    for (const queue of compaction.waiting.queues()) {
      const [first] = queue;
      if (!first) continue;
      const level = String(first.kind.storedLevel);
      waitingBlocks.inc({ level }, queue.length);
      waitingQueues.inc({ level }, 1);
      if (queue.length > 1) {
        oldestMs.set(level, Math.min(oldestMs.get(level) ?? Infinity, ulidTimeMs(first.id)));
      }
    }
    for (const [level, ms] of oldestMs) oldestWaiting.set({ level }, Math.max(0, (nowMs - ms) / 1_000));
    for (const { kind } of compaction.waiting.readyJobs(planView(compaction.notes, this.#settings, nowMs))) {
      waitingBatches.inc({ level: String(kind.storedLevel) }, 1);
    }
  }

  #publishTombstones({ tombstones }: Compaction): void {
    const gauge = this.#metrics.tombstones;
    gauge.reset();
    // There can be hundreds of thousands of records, and adding to a metric is slow.
    const stored = new Map<string, number>();
    for (const { tenant, storedCount } of tombstones.presentRecords())
      stored.set(tenant, (stored.get(tenant) ?? 0) + storedCount);
    for (const [tenant, count] of stored)
      gauge.inc({ tenant: this.#tenants.of(tenant), type: "stored" }, count);
    for (const { tenant } of tombstones.removed())
      gauge.inc({ tenant: this.#tenants.of(tenant), type: "deleted" }, 1);
  }
}
