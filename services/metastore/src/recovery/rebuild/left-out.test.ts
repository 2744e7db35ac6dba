import { describe, expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey } from "@hearth/object-store";
import { ulidTimeMs } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { objectBytes } from "../../../test/support/block-objects.ts";
import { idsOf, StoredState } from "../../../test/support/stored-state.ts";
import { discardBlocks } from "../../leader/discards.ts";
import { heal } from "../../leader/healing.ts";

const { signal } = new AbortController();

function concerning(run: StoredState, tenant = "acme", startMs = 0): string[] {
  return idsOf(run.state.compaction.leftOut.concerning({ tenants: [tenant], startMs, endMs: Infinity }, 9));
}

describe("a truncated block that a rebuild has left out", () => {
  async function leftOut() {
    const run = new StoredState();
    const segment = await run.push();
    const [block] = await run.merge(segment);
    await run.lose(segment);
    await run.bucket.put(blockObjectKey(block), objectBytes(block).subarray(0, 99), {}, signal);
    run.loseIndex();
    await run.rebuild();
    run.restart();
    return { run, block, discard: () => discardBlocks(run.deps, [block.id], signal) };
  }

  it("concerns its tenant's queries up to its time, also after a restart", async () => {
    const { run, block } = await leftOut();
    await run.rebuild({ sinceMs: run.nowMs });
    const laterMs = ulidTimeMs(block.id) + HOUR_MS;
    expect([concerning(run), concerning(run, "other"), concerning(run, "acme", laterMs)]).toEqual([
      [block.id],
      [],
      [],
    ]);
  });

  it("can be discarded, but not while the bucket fails", async () => {
    const { run, block, discard } = await leftOut();
    run.fault = () => ({ error: new UnavailableError("no response") });
    await expect(discard()).rejects.toThrow("it may be intact");
    run.fault = () => ({});
    expect([await discard(), concerning(run)]).toEqual([1, []]);
    expect(run.state.compaction.tombstones.isPresent(block.id)).toBe(true);
  });

  it.each(["healing", "a discard"])("is registered if %s finds it restored", async (finder) => {
    const { run, block, discard } = await leftOut();
    await run.store(block);
    await (finder === "healing" ? heal(run.deps, signal) : discard().catch(() => {}));
    expect(run.state.compaction.isRebuilding).toBe(true);
    await run.rebuild();
    expect([run.ids, concerning(run)]).toEqual([[block.id], []]);
  });

  it("is forgotten by the next rebuild after its object was moved away", async () => {
    const { run, block } = await leftOut();
    await run.lose(block);
    run.record([{ type: "request-rebuild" }]);
    await run.rebuild();
    expect(concerning(run)).toEqual([]);
  });
});

it("a corrupt segment concerns all tenants, and is never removed as an orphan", async () => {
  const run = new StoredState();
  const segment = await run.push();
  await run.zero(segment);
  run.loseIndex();
  await run.rebuild();
  expect(concerning(run, "other")).toEqual([segment.id]);
  const notes = { objects: [segment], sweepStartMs: run.nowMs, isLast: true, graceMs: 0 };
  expect(run.state.compaction.noteOrphans(notes, run.nowMs).noted).toBe(0);
});

it("an overlapping block concerns queries of its time, and can be discarded although it is intact", async () => {
  const run = new StoredState();
  const [a, b, c] = [await run.push(), await run.push(), await run.push()];
  const before = run.copyIndex();
  const [abandoned] = await run.merge(a, b);
  run.state = before;
  run.record([{ type: "finish-rebuild", requestCount: 0, lastToken: 99, hasLeftovers: false }]);
  await run.merge(b, c);
  await run.lose(a, c);
  run.loseIndex();
  expect((await run.rebuild()).problemCounts).toEqual({ overlapping: 1 });
  expect([concerning(run), concerning(run, "acme", abandoned.maxTimeMs + 1)]).toEqual([[abandoned.id], []]);
  expect([await discardBlocks(run.deps, [abandoned.id], signal), concerning(run)]).toEqual([1, []]);
});

it("a block that a faulty one bars is registered once that is discarded", async () => {
  const run = new StoredState();
  const [kept, lost] = [await run.push(), await run.push()];
  const [merged] = await run.merge(kept, lost);
  run.record([{ type: "forget-block", block: kept.id }]);
  await run.lose(lost, merged);
  await run.rebuild();
  expect(concerning(run)).toEqual([kept.id]);
  await discardBlocks(run.deps, [merged.id], signal);
  expect(run.state.compaction.isRebuilding).toBe(true);
  await run.rebuild();
  expect([run.ids, concerning(run)]).toEqual([[kept.id], []]);
});

it("a faulty block bars no segment of another time, of which it would not make queries warn", async () => {
  const run = new StoredState();
  const shared = await run.push(["acme", "globex"], run.nowMs - 5 * HOUR_MS);
  run.record([{ type: "forget-block", block: shared.id }]);
  const sources = [await run.push(), await run.push()];
  const [merged] = await run.merge(...sources);
  await run.lose(...sources, merged);
  await run.rebuild();
  expect(run.state.index.get(shared.id)?.datasets.map(({ tenant }) => tenant)).toEqual(["acme", "globex"]);
});
