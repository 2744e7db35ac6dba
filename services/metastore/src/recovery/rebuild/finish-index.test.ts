import { describe, expect, it } from "@jest/globals";
import { systemClock } from "@hearth/runtime";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { START_MS } from "../../../test/support/blocks.ts";
import { idsOf, StoredState } from "../../../test/support/stored-state.ts";
import { expireBlocks, updateCutoffs } from "../../leader/retention/retention.ts";

const { signal } = new AbortController();
const [HOURLY, DAILY] = [8, 10];

async function blockAt(run: StoredState, timeMs: number, tenants = ["acme"]) {
  return (await run.merge(await run.push(tenants, timeMs)))[0];
}

describe("a rollup", () => {
  async function rolledUp() {
    const run = new StoredState();
    const block = await blockAt(run, START_MS);
    const older = run.copyIndex();
    return { run, block, older, rollup: await run.rollUp(HOURLY, START_MS, block) };
  }

  it("survives a lost index, although its source was merged with another hour since", async () => {
    const { run, block, rollup } = await rolledUp();
    const [merged] = await run.merge(block, await blockAt(run, START_MS + HOUR_MS));
    run.loseIndex();
    expect(await run.rebuild()).toMatchObject({ added: 2, discarded: 4, blockCount: 2 });
    expect(run.ids).toEqual(idsOf([merged, rollup]));
  });

  it.each(["lacks", "has"])("survives an older index that %s it", async (verb) => {
    const { run, block, older, rollup } = await rolledUp();
    const index = verb === "has" ? run.copyIndex() : older;
    const [merged] = await run.merge(block);
    run.state = index;
    await run.rebuild();
    expect(run.ids).toEqual(idsOf([merged, rollup]));
  });

  it("gives way to a longer one", async () => {
    const { run, block } = await rolledUp();
    const longer = await run.rollUp(DAILY, START_MS, block);
    run.loseIndex();
    await run.rebuild();
    expect(run.ids).toEqual(idsOf([block, longer]));
  });

  type Site = Awaited<ReturnType<typeof rolledUp>>;
  const POD = { matchers: [{ name: "pod", operator: "=" as const, value: "a" }] };
  it.each<[string, (site: Site) => Promise<unknown>]>([
    ["a late segment", ({ run }) => run.push(["acme"], START_MS + 1)],
    [
      "a late profile that was merged",
      async ({ run, block }) => run.merge(block, await blockAt(run, START_MS)),
    ],
    ["a deletion", ({ run }) => (run.delete(POD), run.syncDeletions())],
    ["a deletion that was applied", ({ run, block }) => (run.delete(POD), run.merge(block))],
  ])("is not kept after %s", async (_, change) => {
    const site = await rolledUp();
    await change(site);
    site.run.loseIndex();
    await site.run.rebuild();
    expect(site.run.ids).not.toContain(site.rollup.id);
    expect(site.run.state.compaction.tombstones.isPresent(site.rollup.id)).toBe(true);
  });
});

describe.each(["period", "size"] as const)("after retention by %s, a rebuild", (rule) => {
  /** The objects of the expired block, its segment and its rollup are all still there. */
  async function expired() {
    const run = new StoredState();
    const old = await blockAt(run, START_MS);
    const [partly] = await run.merge(await run.push(["acme"], START_MS), await run.push(["acme"], run.nowMs));
    await run.rollUp(DAILY, START_MS, old, partly);
    const older = run.copyIndex();
    run.nowMs += 2 * DAY_MS;
    if (rule === "period") run.retention.periodMs = 2.5 * DAY_MS;
    else run.retention.sizeBytes = partly.sizeBytes;
    const deps = {
      ...run.deps,
      retentionBytesOf: () => run.retention.sizeBytes,
      mayCleanUp: async () => true,
    };
    // A new size limit waits for a day.
    for (let days = rule === "size" ? 2 : 1; days > 0; days--) {
      await updateCutoffs({ ...deps, clock: { ...systemClock, nowMs: () => run.nowMs } }, signal);
      if (days > 1) run.nowMs += DAY_MS;
    }
    await expireBlocks(deps, signal);
    expect(run.ids).toEqual([partly.id]);
    return { run, old, partly, older };
  }

  it.each(["lost", "older"])("of a %s index keeps only the block that has partly expired", async (index) => {
    const { run, partly, older } = await expired();
    if (index === "lost") run.loseIndex();
    else run.state = older;
    expect(await run.rebuild()).toMatchObject({ problems: [] });
    expect(run.ids).toEqual([partly.id]);
  });

  it.each([
    { name: "a typo", change: { periodMs: 6 * MINUTE_MS, sizeBytes: 1 }, aheadMs: 0 },
    { name: "a clock that is ahead", change: {}, aheadMs: 365 * DAY_MS },
    { name: "a clock that is behind", change: {}, aheadMs: -365 * DAY_MS },
  ])("loses nothing through $name", async ({ change, aheadMs }) => {
    const { run, partly } = await expired();
    Object.assign(run.retention, change);
    run.clockOffsetMs = aheadMs;
    run.loseIndex();
    await run.rebuild();
    expect(run.ids).toContain(partly.id);
  });

  it("registers old blocks again once the limit has been raised", async () => {
    const { run, old } = await expired();
    run.retention[rule === "period" ? "periodMs" : "sizeBytes"] *= 10;
    run.loseIndex();
    await run.rebuild();
    expect(run.ids).toContain(old.id);
  });

  it("leaves it to the size limit whether old profiles fit that were pushed later", async () => {
    const { run } = await expired();
    const late = await blockAt(run, START_MS);
    await run.rebuild();
    expect(run.ids.includes(late.id)).toBe(rule === "size");
  });
});

it("reads the metadata of each block from the bucket only once", async () => {
  const run = new StoredState();
  const [merged] = await run.merge(await blockAt(run, START_MS), await blockAt(run, START_MS));
  await run.rollUp(HOURLY, START_MS, merged);
  run.loseIndex();
  const keys: string[] = [];
  run.fault = ({ name, key }) => {
    if (name === "getRange") keys.push(key);
    return {};
  };
  expect(await run.rebuild()).toMatchObject({ listed: 6, blockCount: 2 });
  expect(keys).toHaveLength(6);
});
