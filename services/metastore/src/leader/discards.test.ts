import { describe, expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey } from "@hearth/object-store";
import { TaskGroup } from "@hearth/runtime";
import { ManualClock } from "@hearth/testing";
import { objectBytes } from "../../test/support/block-objects.ts";
import { StoredState } from "../../test/support/stored-state.ts";
import { discardBlocks, Discards } from "./discards.ts";

const { signal } = new AbortController();

async function quarantined() {
  const run = new StoredState();
  const block = await run.push();
  await run.quarantine(block);
  return { run, block, discard: () => discardBlocks(run.deps, [block.id], signal) };
}

describe("discarding a block", () => {
  it("is refused if it is intact, and releases it from quarantine", async () => {
    const { run, block, discard } = await quarantined();
    await expect(discard()).rejects.toThrow("it is intact");
    expect([run.ids, run.state.compaction.notes.isQuarantined(block.id)]).toEqual([[block.id], false]);
  });

  it("is refused while the bucket fails", async () => {
    const { run, block, discard } = await quarantined();
    run.fault = () => ({ error: new UnavailableError("no response") });
    await expect(discard()).rejects.toThrow("it may be intact: no response");
    expect([run.ids, run.state.compaction.notes.isQuarantined(block.id)]).toEqual([[block.id], true]);
  });

  it.each([
    { name: "has one wrong byte", harm: (bytes: Uint8Array) => bytes.fill(0, 0, 1) },
    { name: "is truncated", harm: (bytes: Uint8Array) => bytes.subarray(0, -1) },
  ])("removes an object that $name", async ({ harm }) => {
    const { run, block, discard } = await quarantined();
    await run.bucket.put(blockObjectKey(block), harm(objectBytes(block)), {}, signal);
    expect([await discard(), run.ids]).toEqual([1, []]);
    expect(run.state.compaction.tombstones.isPresent(block.id)).toBe(true);
  });

  it("that is missing does not remove its object, should that turn up", async () => {
    const { run, block, discard } = await quarantined();
    await run.lose(block);
    run.nowMs += 1_000;
    expect([await discard(), run.ids]).toEqual([1, []]);
    const { orphans, tombstones } = run.state.compaction;
    expect([tombstones.count, orphans.sinceMs]).toEqual([0, run.nowMs]);
    await run.store(block);
    await run.rebuild();
    expect(run.ids).toEqual([block.id]);
  });

  it("goes on between the polls of its caller, who then learns the outcome", async () => {
    const { run, block } = await quarantined();
    await run.zero(block);
    const clock = new ManualClock();
    const objectStore = {
      head: run.bucket.head.bind(run.bucket),
      getRange: (...call: Parameters<typeof run.bucket.getRange>) =>
        clock.sleep(700, signal).then(() => run.bucket.getRange(...call)),
    };
    const discards = new Discards({ ...run.deps, objectStore, clock }, new TaskGroup(() => {}));
    const first = discards.request([block.id], signal);
    await clock.advance(2_000);
    expect([await first, await discards.request([block.id], signal)]).toEqual([undefined, 1]);
  });
});
