import { inspect } from "node:util";

import { isRetryable, UnavailableError } from "@hearth/errors";
import { blockObjectKey, deadLetterKey, listObjects } from "@hearth/object-store";
import {
  type BlockMeta,
  encodeBlockMeta,
  faultsOfBlock,
  type SourceFault,
  packBlockMeta,
  SEGMENT,
} from "@hearth/block";
import {
  CompactionService,
  IndexService,
  type RebuildIndexResponse,
} from "@hearth/proto/hearth/metastore/v1";
import type { Logger } from "@hearth/telemetry";
import { FaultyObjectStore, MemoryObjectStore } from "@hearth/object-store/testing";
import { atOnce, UlidFactory, seededRandom } from "@hearth/runtime";
import { createClient } from "@connectrpc/connect";
import { settled } from "@hearth/testing";

import { decodePollResponse, encodePoll } from "../../../services/compaction-worker/src/rpc/poll-codec.ts";
import {
  compacted,
  failure,
  type Job,
  type JobOutcome,
  type JobReport,
  type StoredBlock,
} from "../../../services/compaction-worker/src/jobs/job.ts";
import { DISCARDED } from "../../../services/metastore/src/planning/plan-reports.ts";
import { type BlockObject, datasetOf, metaOf, TENANTS } from "../blocks.ts";
import { Violation } from "../../../libs/raft-node/test/simulation/violation.ts";
import type { AgeLimits } from "../../../services/metastore/src/leader/retention/cutoffs.ts";
import { type IndexFiles, Server, type ServerDeps } from "./server.ts";
import { MachineClock } from "./machine-clock.ts";
import type { MetastoreSettings } from "../../../services/metastore/src/config.ts";
import {
  type ObjectRemovalDeps,
  runObjectRemoval,
} from "../../../services/compaction-worker/src/run/run-object-removal.ts";
import type { World } from "../world.ts";
import { blockObject, checksummedObject } from "../../../services/metastore/test/support/block-objects.ts";
import { mergeObjects, rollUpObjects } from "../merge.ts";
import { JOB_LOST } from "../../../services/metastore/src/compaction/compaction.ts";
import { parseBlockKey } from "../../../services/metastore/src/bucket/read-block.ts";
import { queryMetadata } from "../../../services/metastore/src/state/metadata-query.ts";
import { isCovered, timeOfRow } from "../rows.ts";

const { signal } = new AbortController();

/** One server with its bucket, its segment writer and its compaction worker. */
export class Installation {
  readonly clock = new MachineClock();
  readonly bucket = new MemoryObjectStore({ clock: this.clock });
  /** The rows of every block that was ever written, by its ID. Objects hold only the metadata. */
  readonly contents = new Map<string, BlockObject>();
  server!: Server;
  /** The chance that a worker stops before an upload, and that the bucket rejects a removal. */
  faultRate = 0;
  /** The IDs of the blocks that were corrupted, here or in a copy of the bucket. */
  readonly harmed = new Set<string>();
  /** Workers that have long lost their jobs may still upload these outputs. */
  readonly lateOutputs: BlockObject[] = [];
  /** Whether the writer cannot reach the leader, and so leaves dead letters. */
  isWriterCutOff = false;
  /** The metastore's requests fail if their keys begin with this. */
  failingPrefix: string | undefined;
  /** Called before each of the metastore's requests to the bucket, and after each command. */
  onChange = (): void => {};
  readonly #world: World;
  readonly #deps: ServerDeps;
  #ulids!: UlidFactory;

  constructor(world: World, limits: AgeLimits) {
    this.#world = world;
    const random = seededRandom(world.streams.operator.integer(0, 2 ** 30));
    const log = (text: string, fields?: object): void =>
      world.trace(() => `${text} ${inspect(fields, { breakLength: Infinity })}`);
    const logger = { debug() {}, info: log, warn: log, error: log } as unknown as Logger;
    const { clock } = this;
    const plan = ({ key }: { key: string }) => {
      this.onChange();
      const fails = this.failingPrefix !== undefined && key.startsWith(this.failingPrefix);
      return fails ? { error: new UnavailableError("the bucket is down") } : {};
    };
    const objectStore = new FaultyObjectStore(this.bucket, { clock, plan });
    this.#deps = { ...limits, objectStore, clock, random, logger, onChange: () => this.onChange() };
  }

  async start(settings: MetastoreSettings, files: IndexFiles): Promise<void> {
    this.#ulids = new UlidFactory(this.#deps, { isConsecutive: true });
    this.server = new Server(this.#deps, settings, files);
    await settled();
  }

  /** Stores and registers a segment, and returns whether the push was acknowledged. */
  async push(rows: ReadonlyMap<string, number[]>): Promise<boolean> {
    const id = this.#ulids.next();
    const datasets = Array.from(rows, ([tenant, ofTenant]) => datasetOf(tenant, ofTenant));
    const meta = metaOf({ id, tenant: "", shard: 1, kind: SEGMENT }, datasets);
    const stored = await this.#store({
      type: "block",
      meta,
      rows,
      segments: new Set([id]),
      isPoisoned: false,
      isCorrupt: false,
    });
    if (this.isWriterCutOff) {
      await this.bucket.put(deadLetterKey(stored), encodeBlockMeta(stored), {}, signal);
      return true;
    }
    const { rejections } = await createClient(IndexService, this.server.transport).addBlocks({
      packedBlocks: [packBlockMeta(stored)],
    });
    return rejections.length === 0;
  }

  /**
   * Lets the worker take jobs, run them and report.
   *
   * @param onStored - called after each output, when the job is not finished yet.
   */
  async compact(onStored: () => void): Promise<void> {
    const client = createClient(CompactionService, this.server.transport);
    const poll = async (jobCapacity: number, reports: JobReport[]) =>
      decodePollResponse(
        await client.pollJobs(encodePoll("worker", { jobCapacity, jobMemoryBytes: 0, held: [], reports })),
      );
    const reports: JobReport[] = [];
    const { jobs } = await poll(8, []);
    for (const job of jobs) {
      const outcome = await this.#run(job, onStored);
      if (outcome) reports.push({ claim: job.claim, outcome });
    }
    if (this.lateOutputs.length > 0 && this.#world.streams.operator.chance(0.2)) {
      this.#world.seen.note("output uploaded late");
      await this.#store(this.lateOutputs.shift()!);
    }
    const rejections = reports.length > 0 ? (await poll(0, reports)).rejections : [];
    // Another job of the same poll may change the data of a rollup, which cancels its job.
    const rollup = jobs.find((job) => job.type === "compaction" && job.period);
    const rejection = rejections.find(
      ({ claim, reason }) => claim.job !== rollup?.claim.job || reason !== JOB_LOST,
    );
    // So does a removal that finds a source of the job corrupt.
    const hasFailed = reports.some(({ outcome }) => outcome.case === "failed");
    if (rejection && rejection.reason !== DISCARDED && !(hasFailed && rejection.reason === JOB_LOST))
      throw new Violation("P8", `the report of a sound job was rejected: ${rejection.reason}`);
  }

  /** Does what `hearth rebuild-index` does. Returns undefined if the server crashes meanwhile. */
  async rebuild(dropMissing: boolean): Promise<RebuildIndexResponse | undefined> {
    const index = createClient(IndexService, this.server.transport);
    const request = { requestId: this.#ulids.next(), dropMissing };
    for (let attempt = 0; this.server.commandsLeft >= 0; attempt++) {
      const response = Promise.allSettled([index.rebuildIndex(request)]);
      await settled();
      this.clock.jump(2_500);
      const [result] = await response;
      await settled();
      if (result.status === "fulfilled" && result.value.isDone) return result.value;
      if (result.status === "rejected" && (!isRetryable(result.reason) || attempt > 20)) throw result.reason;
    }
    return undefined;
  }

  /** Returns the blocks that queries find, for each tenant with the rows that they show. */
  visibleBlocks(): BlockObject[] {
    const { index, deletions } = this.server.state;
    return TENANTS.flatMap((tenant) => {
      const query = { tenants: [tenant], startMs: 0, endMs: Infinity, predicates: [] };
      return atOnce(queryMetadata(index, deletions.scopes, query)).map((found): BlockObject => {
        const block = this.contents.get(found.read().id)!;
        const rows = block.rows
          .get(tenant)!
          .filter((row) => !found.deletions.some((one) => isCovered(row, one)));
        return { ...block, rows: new Map([[tenant, rows]]) };
      });
    });
  }

  /** Returns whether a query for just this row would warn about a faulty or left-out block. */
  warnsOfBlock({ tenant, row }: { readonly tenant: string; readonly row: number }): boolean {
    const { compaction, deletions, index } = this.server.state;
    const query = { tenants: [tenant], startMs: timeOfRow(row), endMs: timeOfRow(row) + 1, predicates: [] };
    const stored = this.bucket.copy();
    const isFaulty = (meta: BlockMeta): boolean =>
      this.harmed.has(meta.id) || !stored.has(blockObjectKey(meta));
    return (
      compaction.leftOut.concerning(query, 1).length > 0 ||
      atOnce(queryMetadata(index, deletions.scopes, query)).some((found) => isFaulty(found.read()))
    );
  }

  /** Returns the blocks that have an intact object. */
  async storedBlocks(): Promise<BlockObject[]> {
    const blocks: BlockObject[] = [];
    for (const { key } of await listObjects(this.bucket, "", signal)) {
      const block = this.contents.get(parseBlockKey(key)?.id ?? "");
      if (block && block.meta.kind.type !== "rollup" && (await this.isIntact(block.meta.id)))
        blocks.push(block);
    }
    return blocks;
  }

  /** Compares an existing object with what was uploaded, without relying on its checksums. */
  async isIntact(id: string): Promise<boolean> {
    if (!this.harmed.has(id)) return true;
    const { key, bytes } = blockObject(id, this.contents.get(id)!.meta);
    return Buffer.from(bytes).equals(await this.bucket.get(key, signal));
  }

  async corrupt(block: BlockMeta, how: "flip" | "zero" | "truncate"): Promise<void> {
    const { key, bytes } = blockObject(block.id, block);
    this.#world.trace(() => `${how} ${key}`);
    this.harmed.add(block.id);
    bytes.fill(0, 0, { flip: 1, zero: bytes.length, truncate: 0 }[how]);
    await this.bucket.put(key, how === "truncate" ? bytes.subarray(0, -1) : bytes, {}, signal);
  }

  async #verify(blocks: readonly StoredBlock[]): Promise<SourceFault[]> {
    const faults: SourceFault[] = [];
    for (const block of blocks) {
      const read = (offset: number, length: number) =>
        this.bucket.getRange(blockObjectKey(block), { offset, length }, signal);
      faults.push(...(await faultsOfBlock({ read }, block, signal)));
    }
    return faults;
  }

  #fails(): boolean {
    return this.faultRate > 0 && this.#world.streams.operator.chance(this.faultRate);
  }

  /** Returns undefined if the worker stops halfway. */
  async #run(job: Job, onStored: () => void): Promise<JobOutcome | undefined> {
    if (job.type !== "compaction") {
      const remove = async (key: string) =>
        this.#fails() ? Promise.reject(new Error("denied")) : this.bucket.delete(key, signal);
      const deps = {
        ...this.#deps,
        objectStore: { delete: remove },
        merger: { verify: (blocks: StoredBlock[]) => this.#verify(blocks) },
        metrics: { blocksDeleted: { inc() {} }, verifiedBytes: { inc() {} } },
      };
      const outcome = await runObjectRemoval(job, 15_000, deps as unknown as ObjectRemovalDeps, signal);
      this.#world.trace(
        () =>
          `removal of ${job.objects.map(({ id }) => id).join()}: ${inspect(outcome, { breakLength: Infinity, compact: true })}`,
      );
      return outcome;
    }
    const faults = await this.#verify(job.sources);
    if (faults.length > 0) return failure("bad_input", "faulty sources", faults);
    const merged = job.period
      ? rollUpObjects(
          job.sources.map(({ id }) => this.contents.get(id)!),
          job.period,
          this.#world,
        )
      : mergeObjects(job, this.contents, { maker: "", sums: this.#world.sums });
    const outputs: BlockMeta[] = [];
    for (const output of merged.outputs) {
      if (this.#fails()) {
        this.lateOutputs.push(output);
        return undefined;
      }
      outputs.push(await this.#store(output));
      onStored();
    }
    return compacted(outputs, merged);
  }

  async #store(object: BlockObject): Promise<BlockMeta> {
    const { key, bytes, meta } = checksummedObject(object.meta.id, object.meta);
    this.#world.trace(
      () =>
        `put ${key} of level ${meta.kind.storedLevel} from ${meta.origin?.sources.join() ?? JSON.stringify([...object.rows])}`,
    );
    this.contents.set(meta.id, { ...object, meta });
    await this.bucket.put(key, bytes, {}, signal);
    return meta;
  }
}
