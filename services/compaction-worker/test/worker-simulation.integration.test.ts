/**
 * Simulates workers that start and stop while the bucket and the metastore fail at random. Every
 * row must remain readable through the index at all times. Once the faults stop, all blocks must
 * eventually be compacted and no jobs may remain.
 */
import { SEGMENT } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey } from "@hearth/object-store";
import { seededRandom, UlidFactory, type Random } from "@hearth/runtime";
import fc from "fast-check";

import type { CompactionWorker } from "../src/compaction-worker.ts";
import type { FakeMetastore } from "./support/fake-metastore.ts";
import { rowsOf, textBlock } from "./support/text-blocks.ts";
import { makeHarness } from "./support/worker-harness.ts";

const { signal } = new AbortController();
const TICKS = 60;
const TICK_MS = 3000;
const WORKERS = 2;

class Simulation {
  readonly rows = new Set<string>();
  readonly harness: ReturnType<typeof makeHarness>;
  readonly #random: Random;
  readonly #ulids: UlidFactory;
  #workers: CompactionWorker[] = [];
  #areFaultsOn = true;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.harness = makeHarness({
      storeFault: ({ name }) => this.#fault({ replyIsLost: name === "put" || name === "delete" }),
      pollFault: () => this.#fault({ replyIsLost: true }),
      pause: (_job, stop) => this.harness.clock.sleep(this.#random.next() * 20_000, stop),
    });
    this.#ulids = new UlidFactory({ clock: this.harness.clock, random: this.#random });
  }

  async run(): Promise<void> {
    for (let i = 0; i < WORKERS; i++) this.#workers.push(this.harness.startWorker());
    for (let tick = 0; tick < TICKS; tick++) {
      await this.#storeSegment();
      this.#disturb();
      await this.harness.clock.advance(TICK_MS);
      await this.#check();
    }
    this.#areFaultsOn = false;
    // Allow enough time for all backoffs to expire and for a few rounds of compaction and object
    // removal to finish.
    await this.harness.clock.advance(600_000);
    await Promise.all([
      this.harness.clock.advance(60_000),
      ...this.#workers.map((worker) => worker[Symbol.asyncDispose]()),
    ]);
  }

  #fault({ replyIsLost }: { replyIsLost: boolean }) {
    if (!this.#areFaultsOn) return {};
    const dice = this.#random.next();
    const delayMs = this.#random.next() < 0.2 ? this.#random.next() * 8000 : 0;
    if (dice < 0.1) return { delayMs, error: new UnavailableError("planned") };
    return { delayMs, replyIsLost: replyIsLost && dice < 0.2 };
  }

  async #storeSegment(): Promise<void> {
    const row = (): string =>
      `t${Math.floor(this.#random.next() * 3)}/${Math.floor(this.#random.next() * 500)}`;
    const rows = [...new Set([row(), row(), row()])];
    const { meta, bytes } = textBlock({ id: this.#ulids.next(), tenant: "", shard: 1, kind: SEGMENT }, rows);
    await this.harness.bucket.put(blockObjectKey(meta), bytes, {}, signal);
    this.harness.metastore.register(meta);
    for (const each of rows) this.rows.add(each);
  }

  #disturb(): void {
    const dice = this.#random.next();
    if (dice < 0.05) this.harness.metastore.revokeAll();
    else if (dice < 0.1) this.harness.metastore.giveAway();
    else if (dice < 0.15) this.#replaceWorker();
  }

  /**
   * Closes the oldest worker and starts a replacement, without waiting for the old worker to drain.
   */
  #replaceWorker(): void {
    const going = this.#workers.shift();
    void going?.[Symbol.asyncDispose]();
    this.#workers.push(this.harness.startWorker());
  }

  /** Checks that every stored row can be read from the blocks that are currently in the index. */
  async #check(): Promise<void> {
    const found = new Set<string>();
    for (const block of this.harness.metastore.index.values()) {
      for (const row of rowsOf(await this.harness.bucket.get(blockObjectKey(block), signal))) found.add(row);
    }
    if (found.size !== this.rows.size) throw new Error(`rows: stored=${this.rows.size} found=${found.size}`);
  }
}

/**
 * Returns whether compaction is complete. This requires that each tenant has at most one block on
 * every level except the top level.
 */
function isCompacted({ index, jobs, quarantined }: FakeMetastore): boolean {
  const queues = Map.groupBy(index.values(), ({ tenant, kind }) => `${tenant}/${kind.storedLevel}`);
  const waiting = [...queues].filter(([name, blocks]) => !name.endsWith("/3") && blocks.length > 1);
  return jobs.size === 0 && waiting.length === 0 && quarantined.size === 0;
}

describe("workers among faults", () => {
  it("lose no row, and compact everything in the end", async () => {
    await fc.assert(
      fc.asyncProperty(fc.integer({ min: 0, max: 2 ** 31 }), async (seed) => {
        const simulation = new Simulation(seed);
        await simulation.run();
        const { metastore, problems, clock } = simulation.harness;
        expect(problems).toEqual([]);
        expect([...metastore.jobs.values()]).toEqual([]);
        expect(isCompacted(metastore)).toBe(true);
        expect(clock.sleeperCount).toBe(0);
      }),
      { numRuns: 10 },
    );
  }, 120_000);
});
