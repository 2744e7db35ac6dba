import { beforeEach, describe, expect, it } from "@jest/globals";
import { encodeBlockMeta, unpackBlockMeta } from "@hearth/block";
import { deadLetterKey, parseObjectKey, type ObjectStore } from "@hearth/object-store";
import {
  FaultyObjectStore,
  MemoryObjectStore,
  type Fault,
  type ObjectOperation,
} from "@hearth/object-store/testing";
import { seededRandom, systemClock, TaskGroup } from "@hearth/runtime";
import { ManualClock, settled } from "@hearth/testing";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { OBJECT_GONE } from "../../leader/proposals/block-registry.ts";
import { REMOVED_AS_ORPHAN } from "../../compaction/compaction.ts";
import { Completeness } from "../completeness.ts";
import { leaveOutIntact } from "../rebuild/faulty-blocks.ts";
import { DeadLetters } from "./dead-letters.ts";
import { type BlockRejection, MetastoreState } from "../../state/metastore-state.ts";
import { metastoreMetrics } from "../../metrics/metrics.ts";
import { blockObject, putObjects } from "../../../test/support/block-objects.ts";
import { START_MS, ulidAt } from "../../../test/support/blocks.ts";

const random = seededRandom(1);
const id = ulidAt(START_MS, random);
const otherId = ulidAt(START_MS + 1, random);
const segment = blockObject(id);
const corrupt = segment.bytes.map((byte, index) => (index === segment.bytes.length - 40 ? byte ^ 1 : byte));
const letterKey = deadLetterKey(segment.meta);
const rejectedKey = letterKey.replace("dlq/", "dlq-refused/");
const goodLetter = encodeBlockMeta(segment.meta);
const noLetter = new Uint8Array([1, 2, 3]);
const never = new AbortController().signal;

const PUT_ASIDE = { registered: [], letters: [rejectedKey], statuses: ["rejected"], logged: ["error"] };

let objectStore: MemoryObjectStore;
beforeEach(() => {
  objectStore = new MemoryObjectStore({ clock: systemClock });
});

function setUp(rejections: readonly BlockRejection[], bucket: ObjectStore, clock = systemClock) {
  const registered: string[] = [];
  const registry = {
    async register({ packedBlocks }: { packedBlocks: readonly Uint8Array[] }) {
      const blocks = packedBlocks.map(unpackBlockMeta);
      const rejected = new Set(rejections.map(({ block }) => block));
      registered.push(...blocks.flatMap(({ id: block }) => (rejected.has(block) ? [] : [block])));
      return rejections;
    },
  };
  const metricRegistry = new MetricRegistry();
  const { logger, events } = memoryLogger();
  const state = new MetastoreState();
  state.compaction.isKnown = (block) => registered.includes(block);
  const completeness = new Completeness({
    clock,
    term: () => 1,
    isRebuilding: () => false,
    isSuspended: () => false,
  });
  const deadLetters = new DeadLetters({
    objectStore: bucket,
    registry,
    logger,
    clock,
    random,
    completeness,
    metrics: metastoreMetrics(metricRegistry),
    state: () => state,
    proposer: { record: async (decisions) => state.compaction.record(decisions, state.now) },
    tasks: new TaskGroup(() => {}),
  });
  return { deadLetters, completeness, registered, events, metricRegistry, state };
}

/**
 * Runs one round of dead letter recovery.
 *
 * @returns the IDs of the registered blocks, the dead letters left in the bucket, the statuses
 *   recorded in metrics, and the levels of the logged messages.
 */
async function recover(rejections: readonly BlockRejection[] = [], bucket: ObjectStore = objectStore) {
  const { deadLetters, registered, events, metricRegistry } = setUp(rejections, bucket);
  await deadLetters.recover(never);
  await settled();
  const letters: string[] = [];
  for await (const entry of objectStore.list("dlq", {}, never)) {
    if (entry.type === "object") letters.push(entry.key);
  }
  const { body } = await metricRegistry.expose();
  const statuses = Array.from(
    body.matchAll(/dlq_recovery_attempts_total\{status="(\w+)"\} 1/gu),
    ([, status]) => status,
  );
  return { registered, letters, statuses, logged: events.map(({ level }) => level) };
}

async function put(objects: readonly { readonly key: string; readonly bytes: Uint8Array }[]): Promise<void> {
  await putObjects(objectStore, objects);
}

describe("a dead letter", () => {
  it.each([5, 7])("stays where it is if its block has format %i", async (formatVersion) => {
    const other = blockObject(id, { formatVersion });
    await put([other, { key: letterKey, bytes: encodeBlockMeta(other.meta) }]);
    const { deadLetters, completeness, events } = setUp([], objectStore);
    await expect(deadLetters.recover(never)).rejects.toThrow("cannot be registered yet");
    expect(events).toMatchObject([{ level: "error" }]);
    expect(await objectStore.head(letterKey, never)).toBeDefined();
    expect(completeness.gap).toMatchObject({ startMs: START_MS });
  });

  it("outlasts one wrong response that its block does not exist", async () => {
    await put([segment, { key: letterKey, bytes: goodLetter }]);
    await expect(recover([{ block: id, ...OBJECT_GONE }])).rejects.toThrow("cannot be registered yet");
    expect(await recover()).toMatchObject({ registered: [id], letters: [] });
  });

  it("makes queries warn about its segment when it is moved aside", async () => {
    await put([{ key: letterKey, bytes: noLetter }]);
    const { deadLetters, state } = setUp([], objectStore);
    await deadLetters.recover(never);
    const query = { tenants: ["acme"], startMs: START_MS - 1, endMs: START_MS };
    expect(state.compaction.leftOut.concerning(query, 1)).toMatchObject([{ id }]);
  });

  it("does not register a segment that a rebuild has left out as a possible duplicate", async () => {
    await put([segment, { key: letterKey, bytes: goodLetter }]);
    const { deadLetters, registered, state } = setUp([], objectStore);
    state.compaction.record([leaveOutIntact(segment.meta, otherId)], state.now);
    await deadLetters.recover(never);
    expect(registered).toEqual([]);
  });

  it("is registered and removed", async () => {
    await put([segment, { key: letterKey, bytes: goodLetter }]);
    expect(await recover()).toEqual({ registered: [id], letters: [], statuses: ["registered"], logged: [] });
  });

  it.each([
    { name: "was compacted and removed meanwhile", reason: OBJECT_GONE, status: "gone", logged: [] },
    {
      name: "was discarded before the letter arrived",
      reason: REMOVED_AS_ORPHAN,
      status: "given_up",
      logged: ["error"],
    },
  ])("is removed when its block $name", async ({ reason, status, logged }) => {
    await put([{ key: letterKey, bytes: goodLetter }]);
    const outcome = await recover([{ block: id, ...reason }]);
    expect(outcome).toEqual({ registered: [], letters: [], statuses: [status], logged });
  });

  it.each([
    { name: "is not readable", letter: noLetter },
    { name: "is empty", letter: new Uint8Array() },
    { name: "belongs to another block", letter: encodeBlockMeta(blockObject(otherId).meta) },
    { name: "has invalid metadata", letter: encodeBlockMeta({ ...segment.meta, shard: 0 }) },
  ])("that $name is replaced by the metadata in the block's object", async ({ letter }) => {
    await put([segment, { key: letterKey, bytes: letter }]);
    expect(await recover()).toMatchObject({ registered: [id], letters: [], statuses: ["registered"] });
  });

  it.each([
    { name: "is corrupt too", bytes: corrupt },
    { name: "is a different block", bytes: blockObject(otherId).bytes },
  ])("that is not readable is moved aside unchanged when its block $name", async ({ bytes }) => {
    await put([
      { key: segment.key, bytes },
      { key: letterKey, bytes: noLetter },
    ]);
    expect(await recover()).toEqual(PUT_ASIDE);
    expect(parseObjectKey(rejectedKey)?.type).toBe("rejectedLetter");
    expect(await objectStore.get(rejectedKey, never)).toEqual(noLetter);
  });

  it("that is not readable is moved aside when its block does not exist", async () => {
    await put([{ key: letterKey, bytes: noLetter }]);
    expect(await recover()).toEqual(PUT_ASIDE);
  });

  it("is moved aside when its block is rejected, and does not hold up others", async () => {
    const other = blockObject(otherId);
    const otherLetter = { key: deadLetterKey(other.meta), bytes: encodeBlockMeta(other.meta) };
    await put([segment, other, { key: letterKey, bytes: goodLetter }, otherLetter]);
    const rejections = [{ block: id, reason: "for a reason" }];
    const { statuses, ...outcome } = await recover(rejections);
    expect(outcome).toEqual({ registered: [otherId], letters: [rejectedKey], logged: ["error"] });
    expect(new Set(statuses)).toEqual(new Set(["rejected", "registered"]));
  });

  it.each(["head", "getRange"] as const)(
    "is kept and read again later when the bucket fails to %s its block",
    async (operation) => {
      await put([segment, { key: letterKey, bytes: noLetter }]);
      const error = new Error("the bucket is away");
      const plan = ({ name }: ObjectOperation): Fault => (name === operation ? { error } : {});
      const store = new FaultyObjectStore(objectStore, { clock: systemClock, plan });
      await expect(recover([], store)).rejects.toThrow("the bucket is away");
      expect(await objectStore.get(letterKey, never)).toEqual(noLetter);
    },
  );
});

describe("a backlog of 1,280 dead letters, on a bucket that takes 30 ms", () => {
  const ids = Array.from({ length: 1_280 }, (_, second) => ulidAt(START_MS + 1_000 * second, random));

  async function setUpBacklog() {
    const metas = ids.map((each) => blockObject(each).meta);
    await put(metas.map((meta) => ({ key: deadLetterKey(meta), bytes: encodeBlockMeta(meta) })));
    const clock = new ManualClock();
    const requests: string[] = [];
    const plan = ({ name }: ObjectOperation): Fault => (requests.push(name), { delayMs: 30 });
    const parts = setUp([], new FaultyObjectStore(objectStore, { clock, plan }), clock);
    return { ...parts, clock, requests };
  }

  it("is registered in 21 round trips, and deleted afterwards", async () => {
    const { clock, deadLetters, registered } = await setUpBacklog();
    const count = deadLetters.recover(never);
    await clock.advance(21 * 30);
    expect(registered.toSorted()).toEqual(ids);
    expect(await count).toBe(ids.length);
    await clock.advance(20 * 30);
    expect(objectStore.copy().size).toBe(0);
  });

  it("leaves a gap that shrinks from its newest end", async () => {
    const { clock, completeness, deadLetters } = await setUpBacklog();
    const count = deadLetters.recover(never);
    await clock.advance(11 * 30);
    expect(completeness.gap).toEqual({
      startMs: START_MS,
      endMs: START_MS + 639_001,
      reason: expect.stringContaining("50% done"),
    });
    await clock.advance(10 * 30);
    await count;
  });

  it("is not read if its blocks are registered already", async () => {
    const { clock, deadLetters, registered, requests } = await setUpBacklog();
    registered.push(...ids);
    const count = deadLetters.recover(never);
    await clock.advance(21 * 30);
    expect(await count).toBe(0);
    expect(new Set(requests)).toEqual(new Set(["list", "delete"]));
  });
});
