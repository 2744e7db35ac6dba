import type { BlockMeta } from "@hearth/block";
import type { DataDeletion } from "@hearth/block/deletions";
import type { Stepwise } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import type { MatchingBlock } from "../../services/metastore/src/state/metadata-query.ts";
import { TENANTS, versionOf } from "./blocks.ts";
import { IN_DOUBT, type Bucket } from "./bucket.ts";
import { startRollupCheck } from "./check-rollups.ts";
import type { Ledger } from "./ledger.ts";
import { keyOf, type Metastore } from "./metastore.ts";
import type { ReplicatedLog } from "./replicated-log.ts";
import { isCovered } from "./rows.ts";
import { Machine, wait, type Steps } from "./steps.ts";
import type { World } from "./world.ts";

export interface ReaderDeps {
  readonly world: World;
  readonly metastore: Metastore;
  readonly bucket: Bucket;
  readonly log: ReplicatedLog;
  readonly ledger: Ledger;
}

/** A block returned by a metadata query, along with the deletions that apply to it. */
interface FoundBlock {
  readonly meta: BlockMeta;
  readonly deletions: readonly DataDeletion[];
}

/** The mean pause between two steps of a metadata query. */
const STEP_MS = 10_000;
/** Maximum duration of a query, in log time. */
const QUERY_MS = 10 * 60_000;
/**
 * The maximum number of blocks that a simulated query reads. If a query finds more blocks than
 * this, it reads a random sample.
 */
const MAX_READS = 8;

/**
 * Simulates slow queries, which get a list of blocks from the metastore and then take minutes to
 * read them.
 */
export class Reader {
  readonly #machine: Machine;
  readonly #deps: ReaderDeps;

  constructor(deps: ReaderDeps) {
    this.#deps = deps;
    const { queue, streams } = deps.world;
    this.#machine = new Machine("reader", { queue, dice: streams.queries });
  }

  start(): void {
    this.#machine.run(this.#queryForEver());
  }

  *#queryForEver(): Steps<void> {
    const { queue, streams, swarm } = this.#deps.world;
    for (;;) {
      yield* wait<void>((resume) => queue.after(streams.queries.exponential(swarm.queryEveryMs), resume));
      if (!this.#deps.world.isRough) return;
      this.#machine.run(this.#query(streams.queries.pick(TENANTS)));
    }
  }

  *#query(tenant: string): Steps<void> {
    const { ledger, log, metastore, world } = this.#deps;
    const expected = [...ledger.keptRows(tenant)];
    const deleted = ledger.deletions.acknowledgedNow(tenant);
    const endMs = (Math.ceil(world.trueMs / HOUR_MS) - world.streams.queries.integer(0, 3)) * HOUR_MS;
    const window = { startMs: endMs - world.streams.queries.pick([3, 30, 100]) * HOUR_MS, endMs };
    const objectOf = (id: string) => (ledger.live.get(id) ?? ledger.gone.get(id))!.object;
    const response = yield* metastore.call(function* (node) {
      const found = yield* metastore.blocksOf(node, tenant);
      if (found.type === "unavailable") return found;
      const checkRollups = startRollupCheck(node.state, tenant, objectOf, window);
      return { ...found, value: { steps: found.value, checkRollups } };
    });
    if (response.type === "unavailable") return;
    const startMs = log.logMs;
    const blocks = yield* this.#finish(response.value.steps);
    if (response.value.checkRollups()) world.seen.note("query used a rollup");
    this.#checkComplete(tenant, blocks, { expected, deleted });
    const chosen = world.streams.queries.shuffled(blocks.map(({ meta }) => meta)).slice(0, MAX_READS);
    for (const block of chosen) {
      const delayMs = world.streams.queries.between(0, (2 * QUERY_MS) / MAX_READS);
      yield* wait<void>((resume) => world.queue.after(delayMs, resume));
      if (log.logMs - startMs > QUERY_MS) return;
      yield* this.#read(block, startMs);
    }
  }

  /** Runs a metadata query so slowly that the index changes between its steps. */
  *#finish(steps: Stepwise<MatchingBlock[]>): Steps<FoundBlock[]> {
    const { log, world } = this.#deps;
    const { committed } = log;
    let step = steps.next();
    for (; !step.done; step = steps.next())
      yield* wait<void>((resume) => world.queue.after(world.streams.queries.exponential(STEP_MS), resume));
    if (log.committed > committed) world.seen.note("commands applied during a metadata query");
    return step.value.map((block) => ({ meta: block.read(), deletions: block.deletions }));
  }

  /**
   * Checks the blocks that a query found. A row that was registered before the query started must
   * be in exactly one block (invariant P2). A row that was deleted before the query started must
   * not be visible (invariant P10).
   */
  #checkComplete(
    tenant: string,
    blocks: readonly FoundBlock[],
    { expected, deleted }: { expected: readonly number[]; deleted: readonly DataDeletion[] },
  ): void {
    const { ledger, world } = this.#deps;
    const found = new Map<string, string>();
    /** The rows that the query can see after deletions have been applied. */
    const visible = new Set<number>();
    /** The visible rows, with each summed row expanded into the pushed rows that it represents. */
    const pushed = new Set<number>();
    for (const { meta, deletions } of blocks) {
      const { id } = meta;
      const life = ledger.live.get(id) ?? ledger.gone.get(id);
      if (!life) throw new Violation("P2", `a query found the block ${id}, which was never registered`);
      if (meta.kind.type === "rollup")
        throw new Violation("P12", `a query for profiles found the rollup ${id}`);
      for (const segment of life.object.segments) {
        const other = found.get(segment);
        if (other !== undefined)
          throw new Violation("P2", `a query found ${segment} in both ${other} and ${id}`);
        found.set(segment, id);
      }
      for (const row of life.object.rows.get(tenant) ?? []) {
        if (deletions.some((deletion) => isCovered(row, deletion))) {
          world.seen.note("query skipped deleted rows");
          continue;
        }
        visible.add(row);
        for (const part of world.sums.partsOf(row)) pushed.add(part);
      }
    }
    // An expected row is allowed to be missing if it was deleted after the query started.
    const missing = expected.find((row) => !pushed.has(row) && !ledger.mayBeGone(tenant, row));
    if (missing !== undefined) throw new Violation("P2", `a query for ${tenant} did not find row ${missing}`);
    // Ignore deletions that have expired since the query started, because they no longer hide any
    // rows.
    const now = new Set(ledger.deletions.acknowledgedNow(tenant).map(({ number }) => number));
    for (const row of visible) {
      const deletion = deleted.find((one) => now.has(one.number) && isCovered(row, one));
      if (deletion)
        throw new Violation(
          "P10",
          `a query saw row ${row} of ${tenant}, which is covered by deletion ${deletion.number}`,
        );
    }
  }

  /**
   * Reads a block and checks that its object is still in the bucket. An object must not be removed
   * while a running query could still need it (invariant P5).
   */
  *#read(block: BlockMeta, startMs: number): Steps<void> {
    const { bucket, ledger, log, world } = this.#deps;
    const object = yield* bucket.get(keyOf(block));
    if (object === IN_DOUBT || log.logMs - startMs > QUERY_MS) return;
    const life = ledger.live.get(block.id) ?? ledger.gone.get(block.id);
    if (life?.isHarmed === true) return;
    if (ledger.gone.has(block.id)) world.seen.note("query ran during a compaction");
    if (object?.type !== "block") throw new Violation("P5", `a query needs ${block.id}, which was removed`);
    if (!versionOf(object.meta).includes(versionOf(block)))
      throw new Violation("P3", `a query found different content in ${block.id} than was registered`);
  }
}
