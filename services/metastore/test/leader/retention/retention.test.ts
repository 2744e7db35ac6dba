import { describe, expect, it } from "@jest/globals";
import { METASTORE_RETENTION_KEY } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { memoryLogger } from "@hearth/telemetry/testing";

import { Retention, type RetentionDeps } from "../../../src/leader/retention/retention.ts";
import { START_MS } from "../../support/blocks.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const { signal } = new AbortController();

/** Simulates a leader that enforces retention. Its bucket is preserved across restarts. */
class Leader {
  nowMs = START_MS;
  retentionMs = 30 * DAY_MS;
  readonly #logger = memoryLogger();
  readonly #clock = {
    nowMs: () => this.nowMs,
    nowNanos: () => BigInt(this.nowMs) * 1_000_000n,
    monotonicMs: () => this.nowMs,
    sleep: async () => {},
  };
  readonly bucket = new MemoryObjectStore({ clock: this.#clock });
  #retention = this.#newRetention();

  get warnings(): string[] {
    return this.#logger.events.map(({ message }) => message);
  }

  restart(): void {
    this.#retention = this.#newRetention();
  }

  /** Runs one retention pass, and returns the age in days at which data currently expires. */
  async look(): Promise<number> {
    await this.#retention.expireBlocks(signal);
    const record = Buffer.from(await this.bucket.get(METASTORE_RETENTION_KEY, signal)).toString();
    const { acme } = JSON.parse(record) as Record<string, { cutoffMs: number }>;
    return (this.nowMs - acme!.cutoffMs) / DAY_MS;
  }

  #newRetention(): Retention {
    const state = { index: { tenants: () => ["acme"] } };
    const stateMachine = { state: Object.defineProperty(state, "lastStampMs", { get: () => this.nowMs }) };
    const propose = async () => ({ type: "blocks-expired", blockCount: 0, isComplete: true });
    const deps = {
      stateMachine,
      proposer: { propose },
      objectStore: this.bucket,
      clock: this.#clock,
      logger: this.#logger.logger,
      retentionMsOf: () => this.retentionMs,
    };
    return new Retention(deps as unknown as RetentionDeps, 0);
  }
}

describe("a retention period that is much shorter after a restart", () => {
  it("takes effect after a day, and is logged once", async () => {
    const leader = new Leader();
    expect(await leader.look()).toBe(30);
    leader.retentionMs = HOUR_MS;
    leader.restart();
    expect(await leader.look()).toBe(30);
    leader.nowMs += 12 * HOUR_MS;
    expect(await leader.look()).toBe(30);
    expect(leader.warnings).toEqual([expect.stringContaining("if this persists for a day")]);
    leader.nowMs += 12 * HOUR_MS;
    expect(await leader.look()).toBeCloseTo(1 / 24);
  });

  it("does not take effect if it is corrected in time", async () => {
    const leader = new Leader();
    await leader.look();
    leader.retentionMs = HOUR_MS;
    leader.restart();
    await leader.look();
    leader.retentionMs = 30 * DAY_MS;
    leader.restart();
    leader.nowMs += HOUR_MS;
    expect(await leader.look()).toBe(30);
  });
});

it("treats all tenants as new if the record of cutoffs in the bucket is damaged", async () => {
  const leader = new Leader();
  await leader.bucket.put(METASTORE_RETENTION_KEY, Buffer.from('{"acme": 5}'), {}, signal);
  expect(await leader.look()).toBe(30);
});
