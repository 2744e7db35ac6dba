import type { Application } from "@hearth/analysis";
import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { ApplicationCache } from "./application-cache.ts";

const SHOP = { tenant: "acme", service: "shop", prefixesKey: "" };
const [JENA, JETTY] = ["jena", "jetty"].map((name): Application => ({ own: [name], frameworks: [] }));

async function setUp() {
  const clock = new ManualClock();
  const cache = new ApplicationCache(clock);
  await cache.of(SHOP, async () => JENA);
  return { clock, cache };
}

it.each([
  { name: "keeps a recent guess", key: SHOP, ageMs: 59_000, next: JETTY, want: JENA },
  { name: "renews an old guess", key: SHOP, ageMs: 60_000, next: JETTY, want: JETTY },
  {
    name: "keeps an old guess if there is no new one",
    key: SHOP,
    ageMs: 60_000,
    next: undefined,
    want: JENA,
  },
  {
    name: "guesses again for new prefixes",
    key: { ...SHOP, prefixesKey: "-jena" },
    ageMs: 0,
    next: JETTY,
    want: JETTY,
  },
  {
    name: "keeps tenants apart",
    key: { ...SHOP, tenant: "other" },
    ageMs: 0,
    next: undefined,
    want: undefined,
  },
])("the cache $name", async ({ key, ageMs, next, want }) => {
  const { clock, cache } = await setUp();
  await clock.advance(ageMs);
  expect(await cache.of(key, async () => next)).toBe(want);
});

it("concurrent guesses have one result", async () => {
  const { cache } = await setUp();
  const key = { ...SHOP, service: "new" };
  const results = await Promise.all([JENA, JETTY].map((each) => cache.of(key, async () => each)));
  expect(results).toEqual([JENA, JENA]);
});

it("a deletion drops a tenant's guesses, even one that is under way", async () => {
  const { cache } = await setUp();
  await cache.of({ ...SHOP, tenant: "other" }, async () => JETTY);
  const running = cache.of({ ...SHOP, service: "new" }, async () => JENA);
  cache.forget("acme");
  await running;
  expect([cache.known("acme"), cache.known("other")]).toEqual([{}, { shop: JETTY }]);
});
