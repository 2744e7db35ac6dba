import { blockMetaToWire, packBlockMeta, SEGMENT } from "@hearth/block";
import { deadLetterKey } from "@hearth/object-store";
import { UlidFactory } from "@hearth/runtime";

import type { Dice } from "../../libs/raft-node/test/simulation/dice.ts";
import { datasetOf, metaOf, TENANTS, type BlockObject } from "./blocks.ts";
import { IN_DOUBT, type Bucket } from "./bucket.ts";
import { keyOf, type Metastore } from "./metastore.ts";
import { SkewedClock } from "./skewed-clock.ts";
import { Machine, wait, type Steps } from "./steps.ts";
import type { World } from "./world.ts";

export interface WriterDeps {
  readonly world: World;
  readonly metastore: Metastore;
  readonly bucket: Bucket;
  readonly clients: Clients;
}

/**
 * The simulated clients of a segment writer. They supply the rows to write, and receive the
 * acknowledgements.
 */
export interface Clients {
  /** Called when the writer has created a segment. */
  made(segment: BlockObject): void;
  /**
   * Called when the writer acknowledges that a segment has been stored.
   *
   * @param startMs - when the clients started pushing the segment's rows.
   */
  acknowledged(segment: BlockObject, how: "registered" | "dead letter", startMs: number): void;
  /** Returns rows that were never pushed before. */
  newRows(count: number): number[];
}

type Rows = Map<string, number[]>;

const RESTART_MS = 60_000;
const LONGEST_PAUSE_MS = 5 * 3_600_000;
/** How long the writer keeps retrying a failed upload. */
const UPLOAD_WITHIN_MS = 60_000;
/** How many recent pushes are remembered so that they can be resent as duplicates. */
const REMEMBERED_PUSHES = 6;

/** A simulated segment writer. It can have several segments in flight at once. */
export class Writer {
  readonly machine: Machine;
  readonly #deps: WriterDeps;
  readonly #dice: Dice;
  readonly #clock: SkewedClock;
  #ulids: UlidFactory;
  /**
   * The most recent pushes. They are occasionally resent, to simulate a client that never received
   * its response.
   */
  readonly #pushes: Rows[] = [];
  readonly #failed: Rows[] = [];
  /** The number of segments that are currently being uploaded or registered. */
  openCount = 0;

  constructor(name: string, deps: WriterDeps) {
    this.#deps = deps;
    const { world } = deps;
    const { queue, streams, swarm } = world;
    this.#dice = streams.writers;
    const aheadMs = this.#dice.between(-1, 1) * swarm.writerSkewMs;
    this.#clock = new SkewedClock(world, { aheadMs, drift: this.#dice.between(-1, 1) * swarm.clockDrift });
    this.#ulids = this.#newUlids();
    this.machine = new Machine(name, {
      queue,
      dice: this.#dice,
      onCrash: () => {
        world.trace(() => `${name} crashes`);
        this.openCount = 0;
        queue.after(this.#dice.exponential(RESTART_MS), () => this.start());
      },
      onFreeze: (ms) => world.trace(() => `${name} freezes for ${Math.round(ms / 1_000)}s`),
    });
  }

  start(): void {
    const { isRough, swarm } = this.#deps.world;
    this.#ulids = this.#newUlids();
    if (isRough) {
      this.machine.mishaps = {
        crashRate: swarm.writerCrashRate,
        freezeRate: swarm.writerFreezeRate,
        longestFreezeMs: 12 * 3_600_000,
      };
    }
    this.machine.run(this.#writeUntilCalm());
  }

  *#writeUntilCalm(): Steps<void> {
    const { world } = this.#deps;
    for (;;) {
      yield* wait<void>((resume) =>
        world.queue.after(this.#dice.exponential(world.swarm.segmentEveryMs), resume),
      );
      if (!world.isRough) return;
      const rows = this.#push();
      this.openCount++;
      this.machine.run(this.#store(rows), (isStored) => {
        this.openCount--;
        if (!isStored) this.#failed.push(rows);
      });
    }
  }

  /**
   * Returns the rows for the next push. If an earlier push failed, we retry it. Otherwise, we
   * either generate new rows or retry a recent push.
   */
  #push(): Rows {
    const failed = this.#failed.pop();
    if (failed) return failed;
    const { swarm } = this.#deps.world;
    if (this.#pushes.length > 0 && this.#dice.chance(swarm.retryRate)) return this.#dice.pick(this.#pushes);
    const tenants = TENANTS.filter(() => this.#dice.chance(0.6));
    const chosen = tenants.length > 0 ? tenants : [TENANTS[0]];
    const rows = new Map(
      chosen.map((tenant) => [tenant, this.#deps.clients.newRows(this.#dice.integer(1, 4))] as const),
    );
    this.#pushes.push(rows);
    if (this.#pushes.length > REMEMBERED_PUSHES) this.#pushes.shift();
    return rows;
  }

  /**
   * Uploads and registers a segment, simulating the production `SegmentPipeline`. If the metastore
   * does not respond, the writer stores a dead letter instead.
   *
   * @returns whether the segment was stored and acknowledged.
   */
  *#store(rows: Rows): Steps<boolean> {
    const { bucket, clients, world } = this.#deps;
    const segment = this.#build(rows);
    const { id } = segment.meta;
    const startMs = world.queue.nowMs;
    clients.made(segment);
    world.trace(() => `${this.machine.name}: made segment ${id}`);
    const stored = yield* bucket.retried(() => bucket.put(keyOf(segment.meta), segment), UPLOAD_WITHIN_MS);
    if (stored === IN_DOUBT) return false;
    // A freeze at this very step is too rare to make the registration of an orphan likely.
    if (world.isRough && this.#dice.chance(world.swarm.writerFreezeRate))
      yield* wait<void>((resume) => world.queue.after(this.#dice.between(0, LONGEST_PAUSE_MS), resume));
    const registered = yield* this.#register(segment);
    world.trace(() => `${this.machine.name}: segment ${id} ${registered}`);
    if (registered === "rejected") return false;
    if (registered === "registered") {
      clients.acknowledged(segment, "registered", startMs);
      return true;
    }
    const letter = { type: "letter" as const, block: blockMetaToWire(segment.meta) };
    const left = yield* bucket.retried(
      () => bucket.put(deadLetterKey(segment.meta), letter),
      UPLOAD_WITHIN_MS,
    );
    if (left === IN_DOUBT) return false;
    world.trace(() => `${this.machine.name}: left a dead letter for ${id}`);
    clients.acknowledged(segment, "dead letter", startMs);
    return true;
  }

  *#register({ meta }: BlockObject): Steps<"registered" | "rejected" | "unknown"> {
    const { metastore, world } = this.#deps;
    const { queue, swarm } = world;
    const request = { packedBlocks: [packBlockMeta(meta)] };
    const untilMs = queue.nowMs + swarm.registerTimeoutMs;
    do {
      const response = yield* metastore.call((node) => metastore.addBlocks(node, request));
      if (response.type === "responded") {
        if (this.#dice.chance(swarm.lateResponseRate)) break;
        return response.value.some(({ block }) => block === meta.id) ? "rejected" : "registered";
      }
      yield* wait<void>((resume) => queue.after(this.#dice.between(50, 500), resume));
      // Occasionally retry past the deadline. This mimics a writer that wakes from a freeze and
      // makes one more attempt before checking the time.
    } while (queue.nowMs < untilMs || this.#dice.chance(0.2));
    return "unknown";
  }

  #build(rows: Rows): BlockObject {
    const { swarm } = this.#deps.world;
    const id = this.#ulids.next();
    const datasets = [...rows].map(([tenant, ofTenant]) => datasetOf(tenant, ofTenant, id));
    const shard = this.#dice.integer(1, swarm.shards);
    return {
      type: "block",
      meta: metaOf({ id, tenant: "", shard, kind: SEGMENT }, datasets),
      rows,
      segments: new Set([id]),
      isPoisoned: this.#dice.chance(swarm.poisonRate),
      isCorrupt: false,
    };
  }

  #newUlids(): UlidFactory {
    const dice = this.#dice;
    const random = {
      next: () => dice.next(),
      fill(bytes: Uint8Array): Uint8Array {
        for (let i = 0; i < bytes.length; i++) bytes[i] = dice.integer(0, 255);
        return bytes;
      },
    };
    return new UlidFactory({ clock: this.#clock, random }, { isConsecutive: true });
  }
}
