import { describe, expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { planDiscard } from "../../planning/removals.ts";
import { dataset, ulidAt } from "../../../test/support/blocks.ts";
import { dropsOf } from "../../../test/support/planned-commands.ts";
import { idsOf, StoredState } from "../../../test/support/stored-state.ts";

/** Merges two segments that two tenants share. */
async function afterMerge() {
  const run = new StoredState();
  const sources = [await run.push(["acme", "other"]), await run.push(["acme", "other"])] as const;
  const older = run.copyIndex();
  const [own, other] = await run.merge(...sources);
  const rowCounts = () => [run.rowCount("acme"), run.rowCount("other")];
  return { run, sources, older, own, other: other!, rowCounts };
}

describe.each(["lose", "zero", "quarantine"] as const)(
  "if we %s one output of a merge, a rebuild",
  (harm) => {
    it("brings the sources back for its tenant alone, and they can be merged again", async () => {
      const { run, sources, own, other, rowCounts } = await afterMerge();
      await run[harm](own);
      for (let round = 0; round < 2; round++) {
        expect(await run.rebuild()).toMatchObject({ problems: [], dropped: 0 });
        run.restart();
        expect([run.ids, rowCounts()]).toEqual([idsOf([...sources, other]), [2, 2]]);
      }
      const [again] = await run.merge(...sources);
      expect(run.state.compaction.tombstones.get(sources[0].id)?.replacements).toEqual([other.id, again.id]);
      run.loseIndex();
      await run.rebuild();
      expect(run.ids).toEqual(idsOf([again, other]));
    });

    it("can do the same for the other output later", async () => {
      const { run, sources, own, other, rowCounts } = await afterMerge();
      for (const output of [own, other]) {
        await run[harm](output);
        await run.rebuild();
      }
      expect([run.ids, rowCounts()]).toEqual([idsOf(sources), [2, 2]]);
    });

    it("goes back two merges if the block in between is corrupt too", async () => {
      const { run, sources, own, other, rowCounts } = await afterMerge();
      await run[harm]((await run.merge(own))[0]);
      await run.zero(own);
      await run.rebuild();
      expect([run.ids, rowCounts()]).toEqual([idsOf([...sources, other]), [2, 2]]);
    });

    it("hides what was deleted meanwhile", async () => {
      const { run, own } = await afterMerge();
      run.delete({ matchers: [{ name: "pod", operator: "=", value: "a" }] });
      await run[harm](own);
      await run.rebuild();
      expect(run.visible()).toEqual(["shop-0", "shop-0"]);
    });

    it("keeps the output if a source is gone, and brings the rest back once it is discarded", async () => {
      const { run, sources, own, other, rowCounts } = await afterMerge();
      await run[harm](own);
      await run.lose(sources[0]);
      await run.rebuild();
      expect(run.ids).toEqual(idsOf([own, other]));
      run.record(planDiscard(run.state, own, harm === "lose" ? "missing" : "corrupt"));
      await run.rebuild();
      expect(rowCounts()).toEqual([1, 2]);
    });

    it.each([1, 2, 3, 4])(
      "that is interrupted after %i commands is finished by the next leader",
      async (count) => {
        const { run, sources, own, other, rowCounts } = await afterMerge();
        await run[harm](own);
        run.commandsLeft = count;
        await expect(run.rebuild()).rejects.toThrow("the leader changed");
        run.restart();
        expect(run.state.compaction.isRebuilding).toBe(true);
        expect(Math.max(...rowCounts())).toBe(2);
        expect(await run.rebuild()).toMatchObject({ problems: [] });
        expect([run.ids, rowCounts()]).toEqual([idsOf([...sources, other]), [2, 2]]);
        expect(run.state.compaction.isRebuilding).toBe(false);
      },
    );
  },
);

describe("a rebuild", () => {
  it.each([0, 1, 2])("of an older index replaces the sources, of which %i were removed", async (count) => {
    const { run, sources, older, own, other } = await afterMerge();
    await run.lose(...sources.slice(0, count));
    run.state = older;
    expect(await run.rebuild()).toMatchObject({ problems: [], dropped: 0 });
    expect(run.ids).toEqual(idsOf([own, other]));
  });

  it("of an older index follows several merges whose sources are gone", async () => {
    const { run, sources, own, other } = await afterMerge();
    const older = run.copyIndex();
    const [second] = await run.merge(own);
    const [third] = await run.merge(second);
    await run.lose(...sources, own, second);
    run.state = older;
    expect(await run.rebuild()).toMatchObject({ problems: [], dropped: 0 });
    expect(run.ids).toEqual(idsOf([third, other]));
  });

  it("of an older index does not keep a corrupt block beside the repeated merge of its sources", async () => {
    const run = new StoredState();
    const [own, foreign] = [await run.push(), await run.push(["other"])];
    const [corrupt, other] = await run.merge(own, foreign);
    await run.zero(corrupt);
    const older = run.copyIndex();
    await run.rebuild();
    const [again] = await run.merge(own);
    const [merged] = await run.merge(again);
    await run.lose(own, foreign, again);
    run.state = older;
    await run.rebuild();
    expect(run.ids).toEqual(idsOf([merged, other!]));
  });

  it("drops a lost block only with consent, and then saves what is left of its sources", async () => {
    const { run, sources, own, rowCounts } = await afterMerge();
    await run.lose(own, sources[0]);
    expect(await run.rebuild()).toMatchObject({ problems: [{ kind: "missing" }], dropped: 0 });
    expect(await run.rebuild({ dropsMissing: true })).toMatchObject({ problems: [], dropped: 1 });
    expect(rowCounts()).toEqual([1, 2]);
  });

  it("drops nothing, and lets nothing expire or start, while a source cannot be read", async () => {
    const { run, sources, own, other, rowCounts } = await afterMerge();
    await run.lose(own);
    run.fault = ({ key }) =>
      key.includes(sources[0].id) ? { error: new UnavailableError("no response") } : {};
    await run.rebuild({ dropsMissing: true });
    run.expire(Infinity);
    run.nowMs += run.settings.tombstoneDelayMs;
    expect([run.ids, run.poll().assigned]).toEqual([idsOf([own, other]), []]);
    run.fault = () => ({});
    await run.rebuild();
    expect(rowCounts()).toEqual([2, 2]);
    expect(run.expire(Infinity).blockCount).toBe(2);
  });

  it.each(["expired", "unwanted"] as const)("does not bring back a block that is %s", async (cause) => {
    const run = new StoredState();
    run.record(dropsOf([await run.push()], cause));
    await run.rebuild();
    expect(run.ids).toEqual([]);
  });
});

it("brings back a segment for a second tenant, although the rebuild for the first was interrupted", async () => {
  const { run, own, other, rowCounts } = await afterMerge();
  await run.lose(own);
  run.loseIndex();
  run.commandsLeft = 2;
  await expect(run.rebuild()).rejects.toThrow("the leader changed");
  await run.rebuild();
  await run.lose(other);
  await run.rebuild({ dropsMissing: true });
  expect(rowCounts()).toEqual([2, 2]);
});

it("does not discard a corrupt block at a start that has not looked for its sources", async () => {
  const run = new StoredState();
  const [unknown, source] = [await run.push(), await run.push()];
  run.record([{ type: "forget-block", block: unknown.id }]);
  const [merged] = await run.merge(source);
  await run.zero(merged);
  await run.rebuild({ sinceMs: 1 });
  expect(run.ids).toContain(merged.id);
  await run.rebuild();
  expect(run.ids).toEqual(idsOf([unknown, source]));
});

it("does not take a segment that comes back for proof that a deletion was misdated", async () => {
  const run = new StoredState();
  const datasets = [dataset({ minTimeMs: run.nowMs, maxTimeMs: run.nowMs })];
  const segment = await run.store({ id: ulidAt(run.nowMs, run.random), datasets });
  run.register(segment);
  await run.merge(segment);
  const number = run.delete();
  run.nowMs += HOUR_MS;
  run.clockOffsetMs = -HOUR_MS;
  run.revive(segment);
  expect(run.state.deletions.affected.get(segment.id)?.deletions).toEqual([number]);
});
