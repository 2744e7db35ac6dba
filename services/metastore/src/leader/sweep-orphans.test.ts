import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, kindOfLevel } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import {
  blockObjectKey,
  deadLetterKey,
  REJECTED_LETTERS_PREFIX,
  type ObjectStore,
} from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom, systemRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { CommandProposer, envelopeAt } from "./proposals/command-proposer.ts";
import { STATE_VERSION } from "../state/command-codec.ts";
import { MetastoreStateMachine } from "../state/metastore-state-machine.ts";
import { metastoreMetrics } from "../metrics/metrics.ts";
import { hasTooManyUnknown, classifyOutput, sweepOrphans, sweepUntil } from "./sweep-orphans.ts";
import { blockObject, putObjects, type BlockObject } from "../../test/support/block-objects.ts";
import { block, dataset, START_MS, ulidAt, encodeAddBlocks } from "../../test/support/blocks.ts";
import { applyDecisions, dropsOf } from "../../test/support/planned-commands.ts";

const { signal } = new AbortController();
const random = seededRandom(5);
const GRACE_MS = 60 * MINUTE_MS;
const settings = { orphanGraceMs: GRACE_MS, orphanMaxShare: 0.1, orphanIncludesOld: false };

/** Simulates a leader with an in-memory log and an in-memory bucket. */
class Fixture {
  readonly stateMachine = new MetastoreStateMachine();
  readonly registry = new MetricRegistry();
  readonly metrics = metastoreMetrics(this.registry);
  nowMs = START_MS;
  commandCount = 0;
  readonly #clock = {
    nowMs: () => this.nowMs,
    nowNanos: () => BigInt(this.nowMs) * 1_000_000n,
    monotonicMs: () => this.nowMs,
    sleep: async () => {},
  };
  readonly bucket = new MemoryObjectStore({ clock: this.#clock });
  objectStore: Pick<ObjectStore, "list" | "getRange" | "head"> = this.bucket;

  /**
   * Creates a fixture in which orphan tracking has already been running for a full grace period.
   * Blocks that the test creates from then on are eligible to be treated as orphans.
   */
  static async old(): Promise<Fixture> {
    const fixture = new Fixture();
    await fixture.sweep();
    fixture.wait(GRACE_MS);
    return fixture;
  }

  get deps() {
    const { bucket: _, objectStore, stateMachine, metrics } = this;
    const clock = this.#clock;
    const log = {
      status: () => ({ term: 1 }),
      propose: async (command: Uint8Array) => {
        this.commandCount++;
        const outcome = stateMachine.apply(command);
        if (outcome.type === "unsupported") throw new Error(outcome.reason);
        return outcome.result;
      },
    };
    const parts = { log: log as never, stateMachine, clock, commandVersion: () => STATE_VERSION, metrics };
    const proposer = new CommandProposer(parts, { applyTimeoutMs: 1_000 });
    const state = () => stateMachine.state;
    const reader = {
      read: async <T>(_: AbortSignal, compute: (now: ReturnType<typeof state>) => T) => compute(state()),
    };
    return { objectStore, proposer, reader, state, clock, random: systemRandom };
  }

  sweep(changes: Partial<typeof settings> = {}) {
    return sweepOrphans(this.deps, { ...settings, ...changes }, signal);
  }

  /** Advances the log time in small steps, as regular polls from workers would in production. */
  wait(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      this.nowMs = Math.min(endMs, this.nowMs + 5 * MINUTE_MS);
      this.apply(encodeAddBlocks([], this.envelope));
    }
  }

  register(...metas: readonly BlockMeta[]): void {
    this.apply(encodeAddBlocks(metas, this.envelope));
  }

  /** Expires all registered blocks. */
  expireAll(): void {
    const { state } = this.stateMachine;
    applyDecisions(state, dropsOf(state.index.blockRefs(), "expired"), state.now);
  }

  apply(command: Uint8Array): void {
    this.stateMachine.apply(command);
  }

  async put(...objects: readonly BlockObject[]): Promise<void> {
    await putObjects(this.bucket, objects);
  }

  async putLetter({ meta }: BlockObject): Promise<void> {
    await this.bucket.put(deadLetterKey(meta), new Uint8Array(1), {}, signal);
  }

  /**
   * Stores a block's dead letter in the folder for rejected dead letters, as if the metastore had
   * refused to register the block.
   */
  async putLetterAside({ meta }: BlockObject): Promise<void> {
    const key = deadLetterKey(meta).replace("dlq/", REJECTED_LETTERS_PREFIX);
    await this.bucket.put(key, new Uint8Array(1), {}, signal);
  }

  segment(): BlockObject {
    return blockObject(ulidAt(this.nowMs, random));
  }

  segments(count: number): BlockObject[] {
    return Array.from({ length: count }, () => this.segment());
  }

  /** Creates segments from before the metastore's first command. */
  earlierSegments(count: number): BlockObject[] {
    return Array.from({ length: count }, () => blockObject(ulidAt(START_MS - 1, random)));
  }

  /** Creates the block that a compaction job would produce from the given sources. */
  output(...sources: readonly BlockObject[]): BlockObject {
    const origin = { sources: sources.map(({ meta }) => meta.id), outputCount: 1 };
    const fields = { kind: kindOfLevel(1), tenant: "acme", datasets: [dataset()] };
    return blockObject(ulidAt(this.nowMs, random), { ...fields, origin });
  }

  get candidates(): string[] {
    return Array.from(this.stateMachine.state.compaction.orphans.all(), ({ id }) => id);
  }

  get envelope() {
    return envelopeAt({ logMs: this.nowMs - START_MS, wallMs: this.nowMs }, STATE_VERSION);
  }
}

const NOTHING = { type: "complete", noted: 0, removed: 0, old: 0, needed: 0, unfinished: 0, unreadable: 0 };

describe("a sweep", () => {
  it("notes objects that neither the index nor a dead letter knows, and has them removed after the grace period", async () => {
    const fixture = await Fixture.old();
    const [expired, registered, lettered, orphan] = fixture.segments(4) as [
      BlockObject,
      BlockObject,
      BlockObject,
      BlockObject,
    ];
    await fixture.put(expired, registered, lettered, orphan);
    fixture.register(expired.meta);
    fixture.expireAll();
    fixture.register(registered.meta);
    await fixture.putLetter(lettered);
    await fixture.bucket.put("segments/1/anonymous/README", new Uint8Array(1), {}, signal);
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 4, noted: 1 });
    expect(fixture.candidates).toEqual([orphan.meta.id]);
    fixture.wait(GRACE_MS);
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 4, removed: 1 });
    const { tombstones } = fixture.stateMachine.state.compaction;
    const found = tombstones.get(orphan.meta.id);
    expect(found?.cause).toBe("orphan");
    expect(blockObjectKey(found!)).toBe(orphan.key);
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 4 });
  });

  it.each([5, 7])("leaves blocks of format %i alone, but notes a corrupt segment", async (formatVersion) => {
    const fixture = await Fixture.old();
    const corrupt = { ...fixture.segment(), bytes: new Uint8Array(50) };
    const others = [fixture.segment(), fixture.output(corrupt)].map(({ meta }) =>
      blockObject(meta.id, { ...meta, formatVersion }),
    );
    await fixture.put(corrupt, ...others);
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 3, noted: 1, unreadable: 2 });
    expect(fixture.candidates).toEqual([corrupt.meta.id]);
  });

  it("ignores outputs that a job may still register, and unreadable ones", async () => {
    const fixture = await Fixture.old();
    const [first, second, gone] = fixture.segments(3) as [BlockObject, BlockObject, BlockObject];
    fixture.register(gone.meta);
    fixture.expireAll();
    fixture.register(first.meta, second.meta);
    const unfinished = fixture.output(first, second);
    const orphan = fixture.output(first, gone);
    const corrupt = { ...fixture.output(gone), bytes: new Uint8Array(50) };
    const unnamed = blockObject(ulidAt(fixture.nowMs, random), { kind: kindOfLevel(1), tenant: "acme" });
    await fixture.put(unfinished, orphan, corrupt, unnamed);
    const want = { ...NOTHING, objectCount: 4, noted: 1, unfinished: 1, unreadable: 2 };
    expect(await fixture.sweep()).toEqual(want);
    expect(fixture.candidates).toEqual([orphan.meta.id]);
    expect(blockObjectKey([...fixture.stateMachine.state.compaction.orphans.all()][0]!)).toBe(orphan.key);
    // Expire the sources of the unfinished output. No job can register that output now, so it no
    // longer counts as unfinished.
    fixture.expireAll();
    expect(await fixture.sweep()).toEqual({ ...want, unfinished: 0 });
  });

  it.each([
    {
      name: "registered",
      act: async (fixture: Fixture, { meta }: BlockObject) => fixture.register(meta),
    },
    {
      name: "named by a dead letter",
      act: (fixture: Fixture, object: BlockObject) => fixture.putLetter(object),
    },
    {
      name: "named by a letter that was moved aside",
      act: (fixture: Fixture, object: BlockObject) => fixture.putLetterAside(object),
    },
  ])("does not note an object that is $name during the listing", async ({ act }) => {
    const fixture = await Fixture.old();
    const segment = fixture.segment();
    await fixture.put(segment);
    fixture.objectStore = {
      head: fixture.bucket.head.bind(fixture.bucket),
      getRange: fixture.bucket.getRange.bind(fixture.bucket),
      async *list(prefix, options, stop) {
        yield* fixture.bucket.list(prefix, options, stop);
        if (prefix === "segments/") await act(fixture, segment);
      },
    };
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 1 });
    expect(fixture.candidates).toEqual([]);
  });

  it("removes the 110 segments that a hanging bucket has left, although they exceed the share", async () => {
    const fixture = await Fixture.old();
    await fixture.put(...fixture.segments(110));
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 110, noted: 110 });
    fixture.wait(GRACE_MS);
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 110, removed: 110 });
  });

  it("keeps an object for as long as a block that may have replaced it is missing", async () => {
    const fixture = await Fixture.old();
    const source = fixture.segment();
    const output = fixture.output(source);
    fixture.register(output.meta);
    fixture.wait(MINUTE_MS);
    const later = fixture.segment();
    await fixture.put(source, later);
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 2, needed: 1, noted: 1 });
    expect(fixture.candidates).toEqual([later.meta.id]);
    await fixture.put(output);
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 3, noted: 1 });
  });

  it("keeps an object while a block that may have replaced it is in quarantine", async () => {
    const fixture = await Fixture.old();
    const source = fixture.segment();
    const output = fixture.output(source);
    fixture.register(output.meta);
    await fixture.put(source, output);
    const { state } = fixture.stateMachine;
    applyDecisions(
      state,
      [{ type: "note-block", block: output.meta.id, note: "quarantined", reason: "" }],
      state.now,
    );
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 2, needed: 1 });
  });

  it.each([
    { name: "keeps an object from before the watch", atMs: START_MS - 1, want: { old: 1 } },
    { name: "notes an object from the start of the watch", atMs: START_MS, want: { noted: 1 } },
    { name: "keeps an object from the future", atMs: START_MS + 2 * GRACE_MS, want: { old: 1 } },
  ])("$name", async ({ atMs, want }) => {
    const fixture = await Fixture.old();
    await fixture.put(blockObject(ulidAt(atMs, random)));
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 1, ...want });
  });

  it("keeps all earlier objects after the metastore was down", async () => {
    const fixture = await Fixture.old();
    await fixture.put(fixture.segment());
    await fixture.sweep();
    fixture.wait(GRACE_MS);
    fixture.nowMs += 11 * MINUTE_MS;
    expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: 1, old: 1 });
    expect(fixture.candidates).toEqual([]);
  });

  it("notes and forgets nothing when the listing fails", async () => {
    const fixture = await Fixture.old();
    await fixture.put(...fixture.segments(3));
    await fixture.sweep();
    const before = fixture.candidates;
    expect(before).toHaveLength(3);
    await fixture.put(fixture.segment());
    const { objectStore } = fixture;
    fixture.objectStore = {
      ...objectStore,
      async *list(prefix, options, stop) {
        for await (const entry of fixture.bucket.list(prefix, options, stop)) yield entry;
        if (prefix === "segments/") throw new UnavailableError("the bucket is down");
      },
    };
    await expect(fixture.sweep()).rejects.toThrow("the bucket is down");
    expect(fixture.candidates).toEqual(before);
  });

  it("can use several commands, and forgets the objects it did not find with the last one", async () => {
    const fixture = await Fixture.old();
    const gone = fixture.segment();
    await fixture.put(gone);
    await fixture.sweep();
    fixture.wait(MINUTE_MS);
    await fixture.bucket.delete(gone.key, signal);
    await fixture.put(...fixture.segments(1_201));
    const { commandCount } = fixture;
    const outcome = await fixture.sweep({ orphanMaxShare: 1 });
    expect(outcome).toEqual({ ...NOTHING, objectCount: 1_201, noted: 1_201 });
    // The first command only brings the time up to date.
    expect(fixture.commandCount - commandCount).toBe(1 + 3);
    expect(fixture.candidates).toHaveLength(1_201);
    expect(fixture.candidates).not.toContain(gone.meta.id);
  });
});

describe("a metastore that has lost its files", () => {
  it("removes nothing from a full bucket, even if old objects are included", async () => {
    const fixture = new Fixture();
    await fixture.put(...fixture.earlierSegments(150));
    const refused = { type: "refused", objectCount: 150, unknownCount: 150 };
    expect(await fixture.sweep({ orphanIncludesOld: true })).toEqual(refused);
    fixture.wait(9 * GRACE_MS);
    expect(await fixture.sweep({ orphanIncludesOld: true })).toEqual(refused);
    expect(fixture.candidates).toEqual([]);
  });

  it.each([50, 150])("removes none of %i objects, and reports them as old", async (count) => {
    const fixture = new Fixture();
    await fixture.put(...fixture.earlierSegments(count));
    for (let n = 0; n < 4; n++) {
      expect(await fixture.sweep()).toEqual({ ...NOTHING, objectCount: count, old: count });
      fixture.wait(GRACE_MS);
    }
    expect(fixture.stateMachine.state.compaction.tombstones.count).toBe(0);
  });

  it("removes what a rebuild left out if that is requested", async () => {
    const fixture = new Fixture();
    await fixture.put(...fixture.earlierSegments(50));
    await fixture.sweep({ orphanIncludesOld: true });
    fixture.wait(GRACE_MS);
    const outcome = await fixture.sweep({ orphanIncludesOld: true });
    expect(outcome).toEqual({ ...NOTHING, objectCount: 50, removed: 50 });
  });
});

describe("hasTooManyUnknown", () => {
  it.each([
    { objectCount: 100, unknownCount: 100, maxShare: 0.1, want: false },
    { objectCount: 101, unknownCount: 101, maxShare: 0.1, want: true },
    { objectCount: 1_010, unknownCount: 101, maxShare: 0.1, want: false },
    { objectCount: 1_009, unknownCount: 101, maxShare: 0.1, want: true },
    { objectCount: 200, unknownCount: 200, maxShare: 1, want: false },
    { objectCount: 0, unknownCount: 0, maxShare: 0, want: false },
  ])("$unknownCount of $objectCount unknown, limit $maxShare: $want", ({ maxShare, want, ...sweep }) => {
    expect(hasTooManyUnknown(sweep, maxShare)).toBe(want);
  });
});

describe("classifyOutput", () => {
  const [first = "", second = ""] = [1, 2].map((n) => ulidAt(START_MS + n, random));
  it.each([
    { name: "all sources are registered", registered: [first, second], want: "unfinished" },
    { name: "one source is gone", registered: [second], want: "orphan" },
    { name: "all sources are gone", registered: [], want: "orphan" },
  ])("$name: $want", ({ registered, want }) => {
    const origin = { sources: [first, second], outputCount: 1 };
    expect(classifyOutput({ kind: kindOfLevel(1), origin }, (id) => registered.includes(id))).toBe(want);
  });

  it("cannot classify an output without its sources", () => {
    expect(classifyOutput(block(first), () => false)).toBe("unreadable");
  });

  it("takes a derived block for an orphan, although it has no origin", () => {
    expect(classifyOutput({ kind: kindOfLevel(8) }, () => true)).toBe("orphan");
  });
});

describe("the sweep loop", () => {
  /** Runs the loop for the given number of sweeps. */
  async function run(fixture: Fixture, rounds: number, mayCleanUp = true) {
    const stop = new AbortController();
    const { logger, events } = memoryLogger();
    let left = rounds;
    const sleep = async (): Promise<void> => {
      if (left-- === 0) stop.abort();
      stop.signal.throwIfAborted();
    };
    const clock = { ...fixture.deps.clock, sleep };
    const { metrics } = fixture;
    const deps = {
      ...fixture.deps,
      clock,
      metrics,
      logger,
      cutoffs: { waitMs: () => GRACE_MS },
      mayCleanUp: async () => mayCleanUp,
    };
    const looped = sweepUntil(deps, { ...settings, orphanSweepIntervalMs: 1 }, stop.signal);
    await expect(looped).rejects.toThrow(/abort/u);
    return { events, text: (await fixture.registry.expose()).body };
  }

  it("counts and logs what it finds", async () => {
    const fixture = await Fixture.old();
    await fixture.put(fixture.segment());
    const { events, text } = await run(fixture, 1);
    expect(events).toEqual([
      expect.objectContaining({ level: "info", message: "the bucket was searched for orphans" }),
    ]);
    expect(text).toContain("metastore_index_orphans_noted_total 1");
    expect(text).toContain('metastore_index_orphan_sweeps_total{outcome="complete"} 1');
    expect(text).toContain(`orphan_sweep_last_success_timestamp_seconds ${fixture.nowMs / 1000}`);
  });

  it("reports after every sweep that the index must be rebuilt, and notes nothing", async () => {
    const fixture = await Fixture.old();
    await fixture.put(...fixture.segments(101).map((source) => fixture.output(source)));
    const { events, text } = await run(fixture, 2);
    expect(events.map(({ level }) => level)).toEqual(["error", "error"]);
    expect(events[0]?.fields).toMatchObject({ command: expect.stringContaining("rebuild-index") });
    expect(text).toContain('metastore_index_orphan_sweeps_total{outcome="refused"} 2');
    expect(fixture.candidates).toEqual([]);
  });

  it("reports once that the bucket has old blocks that the index lacks", async () => {
    const fixture = new Fixture();
    await fixture.put(...fixture.earlierSegments(20));
    const { events } = await run(fixture, 3);
    const warnings = events.filter(({ level }) => level === "warn");
    expect(warnings).toEqual([
      expect.objectContaining({
        fields: { blockCount: 20, command: expect.stringContaining("rebuild-index") },
      }),
    ]);
  });

  it("does nothing on a follower", async () => {
    const fixture = await Fixture.old();
    await fixture.put(fixture.segment());
    await run(fixture, 2, false);
    expect(fixture.candidates).toEqual([]);
  });
});
