import { Dice } from "../../libs/raft-node/test/simulation/dice.ts";
import { EventQueue } from "../../libs/raft-node/test/simulation/event-queue.ts";
import { Seen } from "./seen.ts";
import { SummedRows } from "./summed-rows.ts";
import type { Swarm } from "./swarm.ts";

/** The start of the first simulated day (2026-01-01T00:00:00Z). */
const START_MS = 1_767_225_600_000;
const KEPT_LINES = 4_000;

/**
 * A separate random number generator for each part of the simulation, so that disabling one kind of
 * fault does not change the random choices made elsewhere.
 */
export interface Streams {
  readonly net: Dice;
  readonly bucket: Dice;
  readonly writers: Dice;
  readonly workers: Dice;
  readonly queries: Dice;
  readonly faults: Dice;
  readonly deletions: Dice;
  readonly pastDays: Dice;
  readonly memory: Dice;
  readonly operator: Dice;
  readonly outages: Dice;
}

/**
 * The state shared by all components of a simulation run, including simulated time, random number
 * generators and coverage counters.
 */
export class World {
  readonly queue = new EventQueue();
  readonly seen = new Seen();
  readonly sums = new SummedRows();
  readonly streams: Streams;
  readonly swarm: Swarm;
  /** Whether faults are still being injected. */
  isRough = true;
  /** The most recent lines recorded by {@link trace}, or undefined if tracing is disabled. */
  lines: string[] | undefined;

  constructor(seed: number, swarm: Swarm) {
    const stream = (salt: number): Dice =>
      new Dice(Math.imul(seed + 1, 0x9e3779b1) ^ Math.imul(salt, 0x85ebca6b));
    this.streams = {
      net: stream(1),
      bucket: stream(2),
      writers: stream(3),
      workers: stream(4),
      queries: stream(5),
      faults: stream(6),
      deletions: stream(7),
      pastDays: stream(8),
      memory: stream(9),
      operator: stream(10),
      outages: stream(11),
    };
    this.swarm = swarm;
  }

  /** The current simulated time without any clock skew, in Unix milliseconds. */
  get trueMs(): number {
    return START_MS + this.swarm.startMs + this.queue.nowMs;
  }

  /** Adds a line to the trace. Does nothing if tracing is disabled. */
  trace(line: () => string): void {
    if (!this.lines) return;
    this.lines.push(`${(this.queue.nowMs / 1_000).toFixed(1)}s ${line()}`);
    if (this.lines.length > KEPT_LINES) this.lines.splice(0, KEPT_LINES / 2);
  }
}
