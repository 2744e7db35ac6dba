import { describe, expect, it } from "@jest/globals";
import { SWEEP_INTERVAL_MS } from "../leaf/fetch/section-cache.ts";
import { CacheBudget, ThreadCaches } from "./thread-caches.ts";

const MB = 2 ** 20;

function fill(
  { sections }: ThreadCaches,
  name: string,
  megabytes: number,
  { isBulk = true, level = 2 } = {},
): void {
  for (let i = 0; i < megabytes; i++)
    sections.set(`${name}${i}`, { value: i, sizeBytes: MB - 1000, isBulk, level });
}

const megabytesOf = ({ sections }: ThreadCaches): number => Math.round(sections.sizeBytes / MB);

describe("ThreadCaches", () => {
  it("gives a thread all that the others leave, however many may run", () => {
    const budget = CacheBudget.create(100 * MB, 15);
    const [modest, busy] = [new ThreadCaches(budget, 0), new ThreadCaches(budget, 1)];
    fill(modest, "a", 10);
    fill(busy, "b", 500);
    expect([modest, busy].map(megabytesOf)).toEqual([10, 90]);
  });

  it("wakes a thread that has more than its share when another one needs memory", async () => {
    const budget = CacheBudget.create(100 * MB, 15);
    const [early, late] = [new ThreadCaches(budget, 0), new ThreadCaches(budget, 1)];
    fill(early, "a", 500);
    const woken = budget.whenExceeded();
    fill(late, "b", 500);
    await woken;
    early.fit();
    expect([early, late].map(megabytesOf)).toEqual([50, 50]);
    expect(budget.usedBytes).toBeLessThanOrEqual(100 * MB);
  });

  it("counts metadata against the budget", () => {
    const caches = new ThreadCaches(CacheBudget.create(100 * MB, 1), 0);
    caches.blocks.unpack({
      numbers: new Uint32Array(0),
      unknown: [],
      firstUnknown: 0,
      forgotten: [],
      knownBytes: 20 * MB,
    });
    fill(caches, "a", 500);
    expect(megabytesOf(caches)).toBe(80);
  });

  it("keeps no table without a budget", () => {
    const caches = new ThreadCaches(CacheBudget.create(0, 1), 0);
    const tree = caches.tables.calls();
    caches.fit();
    expect(caches.tables.calls()).not.toBe(tree);
  });

  it("keeps small entries while samples pass through", () => {
    const caches = new ThreadCaches(CacheBudget.create(100 * MB, 1), 0);
    fill(caches, "result", 10, { isBulk: false });
    fill(caches, "samples", 500);
    expect(["result0", "samples0", "samples499"].map((key) => caches.sections.has(key))).toEqual([
      true,
      false,
      true,
    ]);
  });

  it("gives way to work, but keeps an eighth, and grows again afterwards", async () => {
    const budget = CacheBudget.create(80 * MB, 1);
    const caches = new ThreadCaches(budget, 0);
    fill(caches, "a", 80);
    const sizes: number[] = [];
    for (const availableBytes of [30 * MB, 0]) {
      const woken = budget.whenExceeded();
      budget.fitInto(availableBytes);
      await woken;
      caches.fit();
      sizes.push(megabytesOf(caches));
    }
    budget.fitInto(Infinity);
    fill(caches, "b", 100);
    expect([...sizes, megabytesOf(caches)]).toEqual([30, 10, 80]);
  });

  it.each([
    { queries: "keep coming", keptMegabytes: 2 },
    { queries: "have stopped", keptMegabytes: 0 },
  ])("has $keptMegabytes MB after two minutes if queries $queries", ({ queries, keptMegabytes }) => {
    const caches = new ThreadCaches(CacheBudget.create(100 * MB, 1), 0);
    fill(caches, "rows", 2, { isBulk: false });
    fill(caches, "samples", 5);
    for (let ms = SWEEP_INTERVAL_MS; ms < 120_000; ms += SWEEP_INTERVAL_MS) {
      if (queries === "keep coming") caches.sections.find("something else");
      caches.sweep();
    }
    expect(megabytesOf(caches)).toBe(keptMegabytes);
  });

  it("soon drops segments that no query uses anymore", () => {
    const caches = new ThreadCaches(CacheBudget.create(100 * MB, 1), 0);
    fill(caches, "segment", 2, { level: 0 });
    fill(caches, "block", 1);
    for (let i = 0; i < 5; i++) {
      caches.sections.find("segment1");
      caches.sweep();
    }
    expect(["segment0", "segment1", "block0"].map((key) => caches.sections.has(key))).toEqual([
      false,
      true,
      true,
    ]);
  });
});
