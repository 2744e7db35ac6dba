import { inspect } from "node:util";

import { listObjects } from "@hearth/object-store";
import { type BlockMeta, packBlockMeta, isDerived } from "@hearth/block";
import { CompactionService, IndexService } from "@hearth/proto/hearth/metastore/v1";
import type { Logger } from "@hearth/telemetry";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { UlidFactory, seededRandom } from "@hearth/runtime";
import { createClient } from "@connectrpc/connect";
import { settled } from "@hearth/testing";

import { decodeAnswer, encodePoll } from "../../../services/compaction-worker/src/rpc/poll-codec.ts";
import {
  type Job,
  type JobOutcome,
  type JobReport,
  failure,
} from "../../../services/compaction-worker/src/jobs/job.ts";
import { DISCARDED } from "../../../services/metastore/src/planning/plan-reports.ts";
import { type BlockObject, datasetOf, metaOf } from "../blocks.ts";
import { Violation } from "../../../libs/raft-node/test/simulation/violation.ts";
import type { AgeLimits } from "../../../services/metastore/src/leader/retention/cutoffs.ts";
import { type IndexFiles, Server, type ServerDeps } from "./server.ts";
import { MachineClock } from "./machine-clock.ts";
import type { MetastoreSettings } from "../../../services/metastore/src/config.ts";
import {
  type ObjectRemovalDeps,
  runObjectRemoval,
} from "../../../services/compaction-worker/src/run/run-object-removal.ts";
import type { RebuildSummary } from "../../../services/metastore/src/recovery/rebuild/progress.ts";
import type { World } from "../world.ts";
import { blockObject } from "../../../services/metastore/test/support/block-objects.ts";
import {
  defaultRebuildSettings,
  rebuildClients,
  rebuildIndex,
} from "../../../services/metastore/src/recovery/rebuild/rebuild-index.ts";
import { mergeObjects, rollUpObjects } from "../merge.ts";
import { missingOf } from "../../../services/metastore/src/bucket/look-up.ts";
import { JOB_LOST } from "../../../services/metastore/src/compaction/compaction.ts";
import { parseBlockKey } from "../../../services/metastore/src/bucket/judge-object.ts";

const { signal } = new AbortController();

/** One server with its bucket, its segment writer and its compaction worker. */
export class Installation {
  readonly clock = new MachineClock();
  readonly bucket = new MemoryObjectStore({ clock: this.clock });
  /** The rows of every block that was ever written, by its ID. Objects hold only the metadata. */
  readonly contents = new Map<string, BlockObject>();
  server!: Server;
  /** Whether a rebuild has warned that queries may count some profiles twice. */
  hasDoubts = false;
  readonly #world: World;
  readonly #deps: ServerDeps;
  #ulids!: UlidFactory;

  constructor(world: World, limits: AgeLimits) {
    this.#world = world;
    const random = seededRandom(world.streams.operator.integer(0, 2 ** 30));
    const log = (text: string, fields?: object): void =>
      world.trace(() => `${text} ${inspect(fields, { breakLength: Infinity })}`);
    const warn = (text: string, fields?: object): void => {
      this.hasDoubts ||= text.includes("profiles of a block twice");
      log(text, fields);
    };
    const logger = { debug() {}, info: log, warn, error: log } as unknown as Logger;
    this.#deps = { ...limits, objectStore: this.bucket, clock: this.clock, random, logger };
  }

  async start(settings: MetastoreSettings, files: IndexFiles): Promise<void> {
    this.#ulids = new UlidFactory(this.#deps);
    this.server = new Server(this.#deps, settings, files);
    await settled();
  }

  /** Stores and registers a segment, and returns whether the push was acknowledged. */
  async push(rows: ReadonlyMap<string, number[]>): Promise<boolean> {
    const id = this.#ulids.next();
    const datasets = Array.from(rows, ([tenant, ofTenant]) => datasetOf(tenant, ofTenant));
    const meta = metaOf({ id, tenant: "", shard: 1, level: 0 }, datasets);
    const stored = await this.#store({
      type: "block",
      meta,
      rows,
      segments: new Set([id]),
      isPoisoned: false,
      isDamaged: false,
    });
    const { refusals } = await createClient(IndexService, this.server.transport).addBlocks({
      packedBlocks: [packBlockMeta(stored)],
    });
    return refusals.length === 0;
  }

  /**
   * Lets the worker take jobs, run them and report.
   *
   * @param onStored - called after each output, when the job is not finished yet.
   */
  async compact(onStored: () => void): Promise<void> {
    const client = createClient(CompactionService, this.server.transport);
    const poll = async (jobCapacity: number, reports: JobReport[]) =>
      decodeAnswer(
        await client.pollJobs(encodePoll("worker", { jobCapacity, jobMemoryBytes: 0, held: [], reports })),
      );
    const reports: JobReport[] = [];
    const { jobs } = await poll(8, []);
    for (const job of jobs) reports.push({ claim: job.claim, outcome: await this.#run(job, onStored) });
    const refusals = reports.length > 0 ? (await poll(0, reports)).refusals : [];
    // Another job of the same poll may change the data of a rollup, which cancels its job.
    const rollup = jobs.find((job) => job.type === "compaction" && job.period);
    const refusal = refusals.find(
      ({ claim, reason }) => claim.job !== rollup?.claim.job || reason !== JOB_LOST,
    );
    // Merging a doubtful block again can give an output that is registered already.
    if (refusal && refusal.reason !== DISCARDED && !this.hasDoubts)
      throw new Violation("P8", `the report of a sound job was refused: ${refusal.reason}`);
  }

  /** Does what `hearth rebuild-index -after-restore` does. */
  async rebuild(): Promise<RebuildSummary> {
    const { transport } = this.server;
    await createClient(IndexService, transport).takeOverBucket({});
    this.clock.jump(5_000);
    await settled();
    const observer = { onRefusal() {}, onDoubt: () => void (this.hasDoubts = true), onProgress() {} };
    const settings = { ...defaultRebuildSettings, removesMissing: true };
    const rebuilding = rebuildIndex(
      { ...this.#deps, ...rebuildClients(transport), observer },
      settings,
      signal,
    );
    // Time has to pass if the rebuild waits for the lease of a removal to end.
    while (!(await Promise.race([rebuilding, settled()]))) this.clock.jump(2_000);
    return rebuilding;
  }

  async storedBlocks(): Promise<BlockObject[]> {
    const keys = await listObjects(this.bucket, "", signal);
    return keys
      .flatMap(({ key }) => this.contents.get(parseBlockKey(key)?.id ?? "") ?? [])
      .filter(({ meta }) => !isDerived(meta));
  }

  async #run(job: Job, onStored: () => void): Promise<JobOutcome> {
    if (job.type !== "compaction") {
      const metrics = { blocksDeleted: { inc() {} } } as unknown as ObjectRemovalDeps["metrics"];
      const outcome = await runObjectRemoval(job, 15_000, { ...this.#deps, metrics }, signal);
      this.#world.trace(() => `removal of ${job.objects.map(({ id }) => id).join()}: ${outcome.type}`);
      return outcome;
    }
    const missing = await missingOf(this.bucket, job.sources, signal);
    const faults = missing.map(({ id }) => ({ block: id, kind: "missing" as const, reason: "no object" }));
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
      outputs.push(await this.#store(output));
      onStored();
    }
    return { type: "compacted", ...merged, outputs };
  }

  async #store(object: BlockObject): Promise<BlockMeta> {
    const { key, bytes, meta } = blockObject(object.meta.id, object.meta);
    this.#world.trace(
      () =>
        `put ${key} of level ${meta.level} from ${meta.origin?.sources.join() ?? JSON.stringify([...object.rows])}`,
    );
    this.contents.set(meta.id, { ...object, meta });
    await this.bucket.put(key, bytes, {}, signal);
    return meta;
  }
}
