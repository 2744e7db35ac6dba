import { create } from "@bufbuild/protobuf";
import { type BlockMeta, contentDigestOf, digestOfPeriod, kindOfLevel, rollupPeriodOf } from "@hearth/block";
import { mergedDigest, mergedLineage } from "@hearth/block/testing";
import { blockObjectKey } from "@hearth/object-store";
import {
  type Fault,
  FaultyObjectStore,
  MemoryObjectStore,
  type ObjectOperation,
} from "@hearth/object-store/testing";
import { type RebuildIndexResponse, RebuildIndexResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { HastyClock } from "@hearth/raft-node/testing";
import { seededRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import type { Decision } from "../../src/compaction/decision.ts";
import { claimOf } from "../../src/compaction/job-table.ts";
import { BlockRegistry } from "../../src/leader/proposals/block-registry.ts";
import { DeletionRegistry } from "../../src/leader/proposals/deletion-registry.ts";
import { Cutoffs } from "../../src/leader/retention/cutoffs.ts";
import { metastoreMetrics } from "../../src/metrics/metrics.ts";
import { rebuildIndex, type RebuildOptions } from "../../src/recovery/rebuild/rebuild-index.ts";
import { Completeness } from "../../src/recovery/completeness.ts";
import { RebuildContext } from "../../src/recovery/rebuild/rebuild-context.ts";
import type { CommandEnvelope } from "../../src/state/command-codec.ts";
import { MetastoreState } from "../../src/state/metastore-state.ts";
import { checksummedObject, putObjects } from "./block-objects.ts";
import { dataset, ulidAt } from "./blocks.ts";
import { DeletingState } from "./deleting-state.ts";
import { mergedBlocks } from "./merged-blocks.ts";

const { signal } = new AbortController();
const metrics = metastoreMetrics(new MetricRegistry());

/** A state together with its bucket, and with the parts of a leader that a rebuild needs. */
export class StoredState extends DeletingState {
  readonly clock = new HastyClock();
  readonly random = seededRandom(1);
  readonly bucket = new MemoryObjectStore({ clock: this.clock });
  /** The bucket as the leader sees it, through {@link fault}. */
  readonly objectStore = new FaultyObjectStore(this.bucket, {
    clock: this.clock,
    plan: (operation) => this.fault(operation),
  });
  fault: (operation: ObjectOperation) => Fault = () => ({});
  /** The leader loses its office after this many more commands. */
  commandsLeft = Infinity;
  /** The retention settings of all tenants. */
  readonly retention = { periodMs: 0, sizeBytes: 0 };
  #term = 1;
  readonly #proposer = {
    propose: async (encode: (envelope: CommandEnvelope) => Uint8Array) =>
      this.#counted(this.apply(encode(this.envelope))) as never,
    record: async (decisions: readonly Decision[]) => this.#counted(this.record(decisions)),
  };

  /** The sorted IDs of the registered blocks. */
  get ids(): string[] {
    return idsOf(this.state.index.blockRefs());
  }

  /** Returns the number of a tenant's rows in the index. Each segment has one. */
  rowCount(tenant = "acme"): number {
    const datasets = this.ids.flatMap((id) => this.state.index.get(id)!.datasets);
    return datasets.reduce((sum, one) => sum + (one.tenant === tenant ? one.rowCount : 0), 0);
  }

  async store(meta: Partial<BlockMeta> & { readonly id: string }): Promise<BlockMeta> {
    const object = checksummedObject(meta.id, meta);
    await putObjects(this.bucket, [object]);
    return object.meta;
  }

  /** Stores and registers a segment. */
  async push(tenants = ["acme"], timeMs?: number): Promise<BlockMeta> {
    const times = timeMs === undefined ? {} : { minTimeMs: timeMs, maxTimeMs: timeMs };
    const datasets = tenants.map((tenant, at) =>
      dataset({ tenant, offset: 400 * at, rowCount: 1, ...times }),
    );
    const meta = await this.store({ id: ulidAt(++this.nowMs, this.random), datasets });
    this.register(meta);
    return meta;
  }

  /** Runs a job that merges `sources`, and returns its outputs. */
  async merge(...sources: BlockMeta[]): Promise<[BlockMeta, ...BlockMeta[]]> {
    const blocks = idsOf(sources);
    const lease = { worker: "w", endsMs: ++this.nowMs };
    this.record([{ type: "add-job", work: "merge", blocks, lease }]);
    const claim = claimOf(this.state.compaction.jobs.ofBlock(blocks[0]!)!);
    const outputs: BlockMeta[] = [];
    for (const output of mergedBlocks(
      blocks.map((id) => this.state.index.get(id)!),
      this.random,
    )) {
      const own = sources.filter(({ datasets }) => datasets.some(({ tenant }) => tenant === output.tenant));
      const deletionsApplied = this.state.deletions.table.lastNumber;
      const hasOtherRows = blocks.some((id) => this.state.deletions.affected.has(id));
      const digest = mergedDigest(own, { ...output, hasOtherRows });
      const lineage = { ...mergedLineage(own, claim.token), digest };
      const origin = { ...output.origin!, deletionsApplied, lineage };
      outputs.push(await this.store({ ...output, origin }));
    }
    this.record([{ type: "complete-job", claim, outputs }]);
    return outputs as [BlockMeta];
  }

  /** Runs a job that rolls up the period around `timeMs`, in which `sources` are all blocks. */
  async rollUp(level: number, timeMs: number, ...sources: BlockMeta[]): Promise<BlockMeta> {
    const period = rollupPeriodOf(kindOfLevel(level), timeMs)!;
    this.record([{ type: "add-rollup-job", tenant: "acme", period }]);
    const [job] = this.state.compaction.jobs.all();
    const digests = sources.map((source) => contentDigestOf(source, "acme"));
    const rollup = await this.store({
      id: ulidAt(++this.nowMs, this.random),
      tenant: "acme",
      kind: period.kind,
      datasets: [dataset({ minTimeMs: timeMs, maxTimeMs: timeMs })],
      sourceDigest: digestOfPeriod(digests, period),
    });
    this.record([{ type: "complete-job", claim: claimOf(job!), outputs: [rollup] }]);
    return rollup;
  }

  async lose(...blocks: BlockMeta[]): Promise<void> {
    for (const block of blocks) await this.bucket.delete(blockObjectKey(block), signal);
  }

  async zero(block: BlockMeta): Promise<void> {
    await this.bucket.put(blockObjectKey(block), new Uint8Array(block.sizeBytes), {}, signal);
  }

  /** This is what the leader does about a block whose metadata is intact, but whose data is not. */
  async quarantine({ id }: BlockMeta): Promise<void> {
    this.record([{ type: "note-block", block: id, note: "quarantined", reason: "a bad crc" }]);
  }

  loseIndex(): void {
    this.state = new MetastoreState();
  }

  /** Returns a copy of the state, which a test can put back later. */
  copyIndex(): MetastoreState {
    const { state } = this;
    this.restart();
    return state;
  }

  /** Compares the deletions with their records in the bucket, as a new leader does. */
  async syncDeletions(): Promise<DeletionRegistry> {
    const deps = {
      objectStore: this.bucket,
      proposer: this.#proposer,
      stateMachine: this,
      logger: noopLogger,
    };
    const registry = new DeletionRegistry(deps as never);
    await registry.restore(signal);
    await registry.updateRecords(signal);
    return registry;
  }

  /** The parts of a leader that its loops and repairs need. */
  get deps() {
    const { clock, random, objectStore } = this;
    const state = () => this.state;
    const cutoffs = new Cutoffs(
      {
        objectStore: this.bucket,
        proposer: { now: () => this.now },
        logger: noopLogger,
        retentionMsOf: () => this.retention.periodMs,
        retentionBytesOf: () => this.retention.sizeBytes,
        downsamplingAgesMsOf: () => ({}),
        overriddenTenants: () => [],
      },
      { cleanupGraceMs: 0, orphanGraceMs: 0, deletionKeepMs: 0 },
    );
    const proposer = this.#proposer;
    return { clock, random, objectStore, metrics, state, cutoffs, proposer, logger: noopLogger };
  }

  async rebuild(options: Partial<RebuildOptions> = {}): Promise<RebuildIndexResponse> {
    const term = (): number => this.#term;
    const completeness = new Completeness({
      clock: this.clock,
      term,
      isRebuilding: () => false,
      isSuspended: () => false,
    });
    const deps = { ...this.deps, registry: new BlockRegistry(this.deps), term, completeness };
    const context = new RebuildContext(deps, create(RebuildIndexResponseSchema), signal);
    await this.syncDeletions();
    await rebuildIndex(context, { sinceMs: 0, dropsMissing: false, ...options });
    return context.report;
  }

  #counted<Result>(result: Result): Result {
    if (--this.commandsLeft === 0) this.#term++;
    return result;
  }
}

export function idsOf(blocks: Iterable<{ readonly id: string }>): string[] {
  return Array.from(blocks, ({ id }) => id).sort();
}
