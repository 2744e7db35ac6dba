import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, kindOfLevel } from "@hearth/block";
import { FailureClass } from "@hearth/proto/hearth/metastore/v1";
import { dueRemovals, replacementsOf } from "./removals.ts";
import { block, ulidAt } from "../../test/support/blocks.ts";
import { dropsOf } from "../../test/support/planned-commands.ts";
import { idsOf, StoredState } from "../../test/support/stored-state.ts";

async function afterMerge() {
  const run = new StoredState({ tombstoneDelayMs: 0 });
  const sources = [await run.push(), await run.push()];
  const [output] = await run.merge(...sources);
  const { compaction } = run.state;
  return {
    run,
    compaction,
    sources: idsOf(sources),
    output,
    due: (count = 100) => dueRemovals(run.state, count, run.nowMs),
    replacements: (areRegistered = false) =>
      idsOf(replacementsOf(run.state, [compaction.tombstones.get(sources[0]!.id)!], { areRegistered })),
    /** Starts the next removal, and reports that it could not verify a block. */
    fail: (failureClass: FailureClass, { id }: BlockMeta) =>
      run.fail(run.poll().assigned[0]!, failureClass, [{ block: id }]),
  };
}

describe("the sources of a merge", () => {
  it("are due together, and not before their time", async () => {
    const { run, sources, due } = await afterMerge();
    expect(dueRemovals(run.state, 100, run.nowMs - 1)).toEqual([]);
    await run.merge(await run.push());
    expect(due(1)).toEqual(sources);
  });

  it("go before their output, even if that has been merged too", async () => {
    const { run, sources, output, due, replacements } = await afterMerge();
    const [next] = await run.merge(output);
    expect([due(), replacements(), replacements(true)]).toEqual([sources, [output.id], [next.id]]);
    run.removeObjects();
    expect(due()).toEqual([output.id]);
  });

  it("need no replacement that has expired", async () => {
    const { run, sources, output, due, replacements } = await afterMerge();
    run.record(dropsOf([output], "expired"));
    expect([due(), replacements()]).toEqual([sources, []]);
  });

  it("find their replacement among more than 10,000 blocks of the same shard and time", async () => {
    const { run, output, replacements } = await afterMerge();
    const other = block("", { tenant: "acme", kind: kindOfLevel(3) });
    for (let n = 0; n <= 10_000; n++)
      run.state.index.add({ ...other, id: ulidAt(run.nowMs + n, run.random) }, 0);
    expect(replacements()).toEqual([output.id]);
  });

  it("stay if the output is corrupt, which requests a rebuild and holds up nothing else", async () => {
    const { run, compaction, output, due, fail } = await afterMerge();
    const expired = await run.push();
    run.record(dropsOf([expired], "expired"));
    fail(FailureClass.BAD_INPUT, output);
    expect([compaction.notes.isQuarantined(output.id), compaction.isRebuilding]).toEqual([true, true]);
    expect(due()).toEqual([expired.id]);
  });

  it.each([
    { name: "cannot be read", failureClass: FailureClass.TRANSIENT, isMerged: false },
    { name: "became corrupt after it was merged", failureClass: FailureClass.BAD_INPUT, isMerged: true },
  ])("only wait if the output $name", async ({ failureClass, isMerged }) => {
    const { run, compaction, sources, output, fail } = await afterMerge();
    if (isMerged) await run.merge(output);
    fail(failureClass, output);
    expect([run.poll().assigned, compaction.notes.all(), compaction.isRebuilding]).toEqual([[], [], false]);
    run.nowMs += 60_000;
    run.poll();
    expect([...compaction.jobs.all()]).toMatchObject([
      { blocks: sources, worker: "w", failures: Number(isMerged) },
    ]);
  });

  it("hold up no other objects of their job if the output stays unreadable", async () => {
    const { run, compaction, sources, output, fail } = await afterMerge();
    const expired = await run.push();
    run.record(dropsOf([expired], "expired"));
    for (let round = 0; round < 2; round++, run.nowMs += 60_000) fail(FailureClass.TRANSIENT, output);
    expect(Array.from(compaction.jobs.all(), ({ blocks }) => blocks)).toEqual([sources, [expired.id]]);
  });
});
