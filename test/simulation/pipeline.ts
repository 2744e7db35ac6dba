import type { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import { DEAD_LETTERS_PREFIX } from "@hearth/object-store";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { classifyOutput, isOld } from "../../services/metastore/src/leader/sweep-orphans.ts";
import { dueRemovals } from "../../services/metastore/src/planning/removals.ts";
import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import type { BlockObject } from "./blocks.ts";
import { Bucket } from "./bucket.ts";
import { Deleter } from "./deleter.ts";
import { Faults } from "./faults.ts";
import { Checker } from "./checker.ts";
import { Ledger } from "./ledger.ts";
import { isBlockKey, Metastore } from "./metastore.ts";
import { MetaNode } from "./node.ts";
import { Reader } from "./reader.ts";
import { ReplicatedLog } from "./replicated-log.ts";
import { rowAt } from "./rows.ts";
import { SkewedClock } from "./skewed-clock.ts";
import { Machine } from "./steps.ts";
import type { Swarm } from "./swarm.ts";
import { Sweeper } from "./sweeper.ts";
import { dueRollups, isPlanned, PastDayPlanner, pastDayPlanOf } from "./past-day-planner.ts";
import { Worker } from "./worker.ts";
import { World } from "./world.ts";
import { Writer, type Clients } from "./writer.ts";
import { planView } from "../../services/metastore/src/compaction/waiting-blocks.ts";

/**
 * The timeout for an acknowledgement. If one arrives later than this, we treat it as never
 * received, because any real client would have given up long before.
 */
const PATIENCE_MS = 10 * 60_000;

/** Creates and wires together all the simulated components for one run. */
export class Pipeline implements Clients {
  readonly world: World;
  readonly ledger: Ledger;
  readonly log: ReplicatedLog;
  readonly #bucket: Bucket;
  readonly #metastore: Metastore;
  readonly #sweeper: Sweeper;
  readonly #pastDayPlanner: PastDayPlanner;
  readonly #writers: readonly Writer[];
  readonly #workers: readonly Worker[];
  readonly #faults: Faults;
  #rowCount = 0;

  constructor(seed: number, swarm: Swarm) {
    const world = new World(seed, swarm);
    this.world = world;
    this.ledger = new Ledger(world.sums);
    const checker = new Checker(world, this.ledger);
    this.#bucket = new Bucket(world, checker);
    this.log = new ReplicatedLog(world, nodesOf(world), checker);
    checker.watch({ bucket: this.#bucket, log: this.log });
    this.#metastore = new Metastore(world, this.log, this.#bucket, checker);
    this.#sweeper = new Sweeper(world, this.log, this.#bucket);
    this.#pastDayPlanner = new PastDayPlanner(world, this.log);
    const deps = {
      world,
      metastore: this.#metastore,
      bucket: this.#bucket,
      log: this.log,
      ledger: this.ledger,
    };
    this.#writers = named("writer", swarm.writers).map(
      (name) => new Writer(name, { ...deps, clients: this }),
    );
    this.#workers = named("worker", swarm.workers).map((name) => new Worker(name, deps));
    const onStart = (node: MetaNode): void => this.#recoverOn(node);
    this.#faults = new Faults({ ...deps, onStart });
    for (const node of this.log.nodes) onStart(node);
    for (const machine of [...this.#writers, ...this.#workers]) machine.start();
    new Reader(deps).start();
    const isMerging = (): boolean => this.log.nodes.some(({ state }) => isMergingIn(state));
    const tenantOfSums = (): string | undefined => summedIn(this.log.nodes);
    new Deleter({ ...deps, deletions: this.ledger.deletions, isMerging, tenantOfSums }).start();
    this.#faults.start();
  }

  /**
   * Stops injecting faults and generating pushes, so that the pipeline can finish its remaining
   * work.
   */
  calm(): void {
    this.world.isRough = false;
    this.world.trace(() => "the faults end");
    for (const { machine } of [...this.#writers, ...this.#workers]) machine.calm();
    this.#faults.end();
  }

  made(segment: BlockObject): void {
    this.ledger.made(segment);
  }

  acknowledged({ meta }: BlockObject, how: "registered" | "dead letter", startMs: number): void {
    if (how === "registered" && !this.ledger.registered.has(meta.id))
      throw new Violation("P2", `the segment ${meta.id} was acknowledged, but is not registered`);
    if (this.world.queue.nowMs - startMs > PATIENCE_MS)
      this.world.seen.note("client gave up before the response");
    else this.ledger.acknowledge(meta.id);
  }

  newRows(count: number): number[] {
    const { swarm, streams, trueMs } = this.world;
    const lateMs = streams.writers.chance(swarm.lateRate) ? streams.writers.between(0, 6) * HOUR_MS : 0;
    const oldMs = streams.pastDays.chance(swarm.oldRate) ? streams.pastDays.between(12, 72) * HOUR_MS : 0;
    return Array.from({ length: count }, () => rowAt(trueMs - lateMs - oldMs, ++this.#rowCount));
  }

  /**
   * Returns a description of some unfinished work, or undefined if all work is done. Invariant P7
   * requires all work to finish once fault injection has stopped.
   */
  unsettled(): string | undefined {
    const { nodes, entries } = this.log;
    if (this.#writers.some(({ openCount }) => openCount > 0)) return "a writer is busy";
    if ([...this.#bucket.objects.keys()].some((key) => key.startsWith(DEAD_LETTERS_PREFIX)))
      return "there are dead letters";
    const [{ state }] = nodes as [MetaNode];
    const { jobs, notes, tombstones } = state.compaction;
    const { table, affected } = state.deletions;
    if (jobs.count > 0) return `there are unfinished jobs: ${JSON.stringify([...jobs.all()])}`;
    // The sources of a quarantined block stay, and so do the blocks that their removal must verify.
    const isSuspended = notes.all().some(([id]) => notes.isQuarantined(id)) && tombstones.presentCount > 0;
    if (isSuspended ? dueRemovals(state, 1, Infinity).length > 0 : tombstones.presentCount > 0)
      return `the objects of ${tombstones.presentCount} tombstones have not been removed`;
    const ready = [
      ...state.compaction.waiting.readyJobs(planView(notes, this.world.swarm.compaction, state.now.wallMs)),
    ];
    if (ready.length > 0) return `${ready.length} queues still have jobs`;
    const plan = pastDayPlanOf(state, this.world.swarm, state.now.wallMs);
    if (plan && !isPlanned(state, plan)) return "there are days to sum";
    if (dueRollups((this.log.leader ?? nodes[0]!).state, this.world.swarm, state.now.wallMs).length > 0)
      return "there are periods to roll up";
    for (const { ref } of affected.all()) {
      if (!notes.isQuarantined(ref.id)) return `${ref.id} contains deleted rows`;
    }
    for (const { number, goneMs } of table.inForce()) {
      if (goneMs === undefined && affected.countOf(number) === 0 && !isSuspended)
        return `deletion ${number} is not done`;
    }
    if (nodes.some(({ applied }) => applied < entries.length)) return "a node has not applied all entries";
    const left = this.#objectsWithoutBlock().find((object) => !this.#mayStay(object));
    return left && `the object of ${left.meta.id} is an orphan that was not removed`;
  }

  /** Checks the invariants that must hold at the end of a run, after all work has finished. */
  checkEnd(): void {
    const { ledger } = this;
    const lost = [...ledger.acknowledged].find((id) => !ledger.registered.has(id));
    if (lost !== undefined)
      throw new Violation("P7", `the segment ${lost} was acknowledged, but is not registered`);
    for (const { meta } of this.#objectsWithoutBlock()) {
      const { id } = meta;
      if (ledger.acknowledged.has(id) && !ledger.gone.has(id))
        throw new Violation("P7", `the segment ${id} was acknowledged, but is an orphan`);
      this.world.seen.note("old unknown object kept");
    }
    const stored = new Set<string>();
    for (const object of this.#blockObjects()) {
      stored.add(object.meta.id);
      if (ledger.live.has(object.meta.id)) this.#checkDeleted(object);
    }
    for (const [id, { isHarmed }] of ledger.live) {
      if (!stored.has(id) && !isHarmed) throw new Violation("P3", `the block ${id} has no object at the end`);
    }
  }

  /**
   * Checks that a block contains no deleted rows (invariant P10). Quarantined blocks are exempt,
   * because compaction cannot rewrite them.
   */
  #checkDeleted({ meta, rows }: BlockObject): void {
    const [{ state }] = this.log.nodes as [MetaNode];
    if (state.compaction.notes.isQuarantined(meta.id)) return;
    for (const [tenant, ofTenant] of rows) {
      const row = ofTenant.find((one) => this.ledger.deletions.mustBeGone(tenant, one));
      if (row !== undefined)
        throw new Violation("P10", `the object of ${meta.id} contains row ${row} of ${tenant} at the end`);
    }
  }

  #blockObjects(): BlockObject[] {
    return [...this.#bucket.objects].flatMap(([key, object]) =>
      object.type === "block" && isBlockKey(key) ? [object] : [],
    );
  }

  #objectsWithoutBlock(): BlockObject[] {
    return this.#blockObjects().filter(({ meta }) => !this.ledger.live.has(meta.id));
  }

  /**
   * Returns whether an unregistered object is allowed to stay in the bucket. There are three valid
   * reasons:
   *
   * - The object might predate the index.
   * - A job could still register the object.
   * - The object was uploaded again after its removal, and still has a tombstone.
   */
  #mayStay({ meta }: BlockObject): boolean {
    const { orphans, tombstones } = this.log.nodes[0]!.state.compaction;
    const { includesOld } = this.world.swarm.orphans;
    if ((isOld(meta.id, orphans.sinceMs, this.world.trueMs) && !includesOld) || tombstones.has(meta.id))
      return true;
    return (
      meta.kind.type !== "segment" && classifyOutput(meta, (id) => this.ledger.live.has(id)) !== "orphan"
    );
  }

  #recoverOn(node: MetaNode): void {
    node.machine.run(this.#metastore.recoverUntilCrash(node));
    node.machine.run(this.#sweeper.sweepUntilCrash(node));
    node.machine.run(this.#pastDayPlanner.planUntilCrash(node));
  }
}

function isMergingIn({ compaction }: MetastoreState): boolean {
  return Array.from(compaction.jobs.all()).some(({ type, worker }) => type === "compaction" && worker !== "");
}

/**
 * Returns a tenant that has a past-day job in progress, or undefined if no past-day job is running.
 */
function summedIn(nodes: readonly MetaNode[]): string | undefined {
  for (const { state } of nodes) {
    for (const job of state.compaction.jobs.all()) {
      if (job.type === "compaction" && job.targetKind && job.worker !== "") return job.tenant;
    }
  }
  return undefined;
}

function nodesOf(world: World): MetaNode[] {
  const { queue, streams, swarm } = world;
  return named("node", swarm.nodes).map((name) => {
    const aheadMs = streams.faults.between(-1, 1) * swarm.nodeSkewMs;
    const clock = new SkewedClock(world, {
      aheadMs,
      drift: streams.faults.between(-1, 1) * swarm.clockDrift,
    });
    return new MetaNode(new Machine(name, { queue, dice: streams.faults }), clock);
  });
}

function named(kind: string, count: number): string[] {
  return Array.from({ length: count }, (_, n) => `${kind}${n + 1}`);
}
