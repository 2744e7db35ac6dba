import { describe, expect, it, jest } from "@jest/globals";
import { listDeletionRecords } from "../bucket/deletion-records.ts";
import { DELETION_LIMITS } from "./deletion.ts";
import { StoredState } from "../../test/support/stored-state.ts";

const { signal } = new AbortController();

/** Lets all deletions run their course, provided that they need no merge. */
async function finishDeletions(run: StoredState): Promise<void> {
  const registry = await run.syncDeletions();
  for (let round = 0; round < 4; round++) run.removeObjects();
  await registry.updateRecords(signal);
}

/** Deletes a part of a segment. When that has ended, no block is left. */
async function afterDeletion() {
  const run = new StoredState({ deletionKeepMs: 1, rewriteDelayMs: 1e9 });
  const stale = await run.push();
  const older = run.copyIndex();
  const number = run.delete({ matchers: [{ name: "pod", operator: "=", value: "a" }] });
  run.expire(Infinity);
  await finishDeletions(run);
  await run.lose(stale);
  const times = () => {
    const { requestedMs, goneMs, endedMs } = run.state.deletions.table.get(number)!;
    return { requestedMs, goneMs, endedMs };
  };
  return { run, stale, older, number, times };
}

describe("a deletion that has ended", () => {
  it("is still listed after the index is lost, and spares what has arrived since", async () => {
    const { run, number, times } = await afterDeletion();
    const before = times();
    expect(await listDeletionRecords(run.bucket, signal)).toEqual([{ number, isEnded: true }]);
    await run.merge(await run.push());
    await run.push();
    run.loseIndex();
    await run.rebuild();
    expect([times(), run.visible()]).toEqual([before, ["shop", "shop"]]);
  });

  it.each(["intact", "empty", "older"])(
    "applies only to a stale block that an %s index finds",
    async (index) => {
      const { run, stale, older, times } = await afterDeletion();
      const { endedMs } = times();
      await run.push();
      await run.store(stale);
      if (index === "empty") run.loseIndex();
      if (index === "older") run.state = older;
      await run.rebuild();
      run.restart();
      expect(run.visible()).toEqual(["shop-0", "shop"]);
      // A merge applies a deletion to all of its sources.
      run.nowMs += 3_600_000;
      run.poll();
      expect(run.state.compaction.jobs.ofBlock(stale.id)?.blocks).toEqual([stale.id]);
      run.expire(Infinity);
      await finishDeletions(run);
      expect(times().endedMs).toBe(endedMs);
    },
  );

  it("loses its record when the state forgets it", async () => {
    const limits: { ended: number } = DELETION_LIMITS;
    const limit = jest.replaceProperty(limits, "ended", 2);
    using _ = { [Symbol.dispose]: () => limit.restore() };
    const { run } = await afterDeletion();
    const later = [run.delete(), run.delete()];
    await finishDeletions(run);
    expect(await listDeletionRecords(run.bucket, signal)).toEqual(
      later.map((number) => ({ number, isEnded: true })),
    );
  });
});
