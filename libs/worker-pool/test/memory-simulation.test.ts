/*
 * Runs the real memory pool and limiter against a simulated process, in which each task has a
 * thread of its own. A task grows to its peak, stays for a while, and leaves garbage behind. A seed
 * decides all.
 */
import { seededRandom } from "@hearth/runtime";
import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { CHECK_MS, type MeasuredThread, MemoryLimiter, splitUsage } from "../src/memory/memory-limiter.ts";
import {
  BACKGROUND_WAIT_MS,
  MemoryPool,
  type Reservation,
  type TaskKind,
} from "../src/memory/memory-pool.ts";

const MIB = 2 ** 20;
const LIMIT_BYTES = 512 * MIB;
const SEEDS = Array.from({ length: 12 }, (_, seed) => seed);
const LOAD_MS = 20_000;
/** A task grows by this much between two checks. */
const STEP_BYTES = 4 * MIB;
const never = new AbortController().signal;

interface Client {
  readonly name: string;
  readonly kind: TaskKind;
  readonly maxMib: number;
}

/** Each client asks for its next task as soon as the last one has ended. */
const CLIENTS: readonly Client[] = [
  ...Array.from({ length: 8 }, () => ({ name: "flood", kind: "read", maxMib: 400 }) as const),
  { name: "analyst", kind: "merge", maxMib: 150 },
  { name: "dashboard", kind: "read", maxMib: 8 },
  { name: "agent", kind: "upload", maxMib: 90 },
  { name: "compactor", kind: "compaction", maxMib: 100 },
];
const LEAK: Client = { name: "leak", kind: "upload", maxMib: 20 };

interface Task extends MeasuredThread {
  step(): void;
}

class SimulatedProcess {
  readonly ended: string[] = [];
  /** How long each task of each client has waited. */
  readonly waitsMs = new Map<string, number[]>();
  readonly memoryPool: MemoryPool;
  peakBytes = 0;
  readonly #clock = new ManualClock();
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #threads: { all: Task[] } = { all: [] };
  readonly #limiter: MemoryLimiter;
  readonly #baseBytes: number;
  #garbageBytes = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.#baseBytes = Math.floor(150 + 80 * this.#random.next()) * MIB;
    const [clock, threads] = [this.#clock, this.#threads];
    const shares = new Map([
      ["ingest", 16 * MIB],
      ["small queries", 16 * MIB],
      ["compaction", 32 * MIB],
    ] as const);
    const measure = () => splitUsage(this.#usedBytes(), threads.all);
    this.memoryPool = new MemoryPool(
      { limitBytes: LIMIT_BYTES, maxTaskBytes: 240 * MIB, shares },
      { clock, measure },
    );
    const memory = {
      usedBytes: () => this.#usedBytes(),
      collectYoung() {},
      collect: () => void (this.#garbageBytes = 0),
    };
    this.#limiter = new MemoryLimiter(LIMIT_BYTES, {
      clock,
      memory,
      memoryPool: this.memoryPool,
      threads,
      onAction() {},
    });
  }

  /**
   * Runs until the clients have stopped and all their tasks are done. A rejection makes it throw.
   */
  async run(clients: readonly Client[]): Promise<void> {
    const endMs = this.#clock.monotonicMs() + LOAD_MS;
    const working = Promise.all(clients.map((client) => this.#workUntil(endMs, client)));
    while (
      this.#clock.monotonicMs() < endMs ||
      this.memoryPool.portions.reserved + this.memoryPool.waitingCount > 0
    ) {
      if (this.#clock.monotonicMs() > endMs + 60_000) throw new Error("the queues never empty");
      for (const task of this.#threads.all) task.step();
      this.peakBytes = Math.max(this.peakBytes, this.#usedBytes());
      this.#limiter.check();
      const sum = Object.values(this.memoryPool.portions).reduce((all, bytes) => all + bytes);
      if (sum !== LIMIT_BYTES) throw new Error(`the portions add up to ${sum}`);
      await this.#clock.advance(CHECK_MS);
    }
    await working;
  }

  async #workUntil(endMs: number, { name, kind, maxMib }: Client): Promise<void> {
    while (this.#clock.monotonicMs() < endMs) {
      const askedMs = this.#clock.monotonicMs();
      using reservation = await this.memoryPool.reserve(
        { kind, bytes: Math.ceil(maxMib * this.#random.next()) * MIB },
        name,
        never,
      );
      this.waitsMs.set(name, [...(this.waitsMs.get(name) ?? []), this.#clock.monotonicMs() - askedMs]);
      await this.#runTask(name, reservation);
    }
  }

  async #runTask(name: string, { bytes }: Reservation): Promise<void> {
    const peakBytes = name === LEAK.name ? Infinity : Math.floor(bytes * (0.3 + 0.7 * this.#random.next()));
    let stepsLeft = peakBytes / STEP_BYTES + 20 * this.#random.next();
    const { promise, resolve } = Promise.withResolvers<void>();
    const memory = { isBusy: true, sizeBytes: 0, reservedBytes: bytes, growthBytes: 0, cacheBytes: 0 };
    const finish = (garbageBytes: number): void => {
      this.#threads.all = this.#threads.all.filter((other) => other.memory !== memory);
      this.#garbageBytes += garbageBytes;
      resolve();
    };
    this.#threads.all.push({
      memory,
      measure() {},
      step() {
        memory.sizeBytes = memory.growthBytes = Math.min(peakBytes, memory.growthBytes + STEP_BYTES);
        if (stepsLeft-- < 0) finish(Math.floor(peakBytes / 4));
      },
      end: async () => {
        this.ended.push(name);
        finish(0);
      },
    });
    await promise;
  }

  #usedBytes(): number {
    return this.#threads.all.reduce(
      (sum, { memory }) => sum + memory.sizeBytes,
      this.#baseBytes + this.#garbageBytes,
    );
  }
}

it.each(SEEDS)("ends no thread and serves everybody while the predictions hold (seed %d)", async (seed) => {
  const simulated = new SimulatedProcess(seed);
  await simulated.run(CLIENTS);
  const longestMs = (name: string): number => Math.max(...simulated.waitsMs.get(name)!);
  expect(simulated.ended).toEqual([]);
  expect(simulated.peakBytes).toBeLessThan(0.9 * LIMIT_BYTES);
  // A small query waits only for other small ones, which take up to 600 ms here.
  expect(longestMs("dashboard")).toBeLessThan(1_000);
  for (const name of ["analyst", "agent", "compactor"])
    expect(longestMs(name)).toBeLessThan(BACKGROUND_WAIT_MS);
});

it.each(SEEDS)(
  "stays within the limit, and ends only tasks that grow without end (seed %d)",
  async (seed) => {
    const simulated = new SimulatedProcess(seed);
    await simulated.run([
      ...CLIENTS.filter(({ name }) => name === "dashboard" || name === "compactor"),
      LEAK,
    ]);
    expect(new Set(simulated.ended)).toEqual(new Set([LEAK.name]));
    expect(simulated.peakBytes).toBeLessThan(0.95 * LIMIT_BYTES);
  },
);
