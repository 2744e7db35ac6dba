import { describe, expect, it } from "@jest/globals";
import { fixtureFile, indexOf } from "@hearth/elf/testing";
import { UnavailableError } from "@hearth/errors";
import { listObjects } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom, UlidFactory } from "@hearth/runtime";
import { DebugInfoStore, IndexClaim } from "@hearth/tenant-store/debug-files";
import { buildElf, ManualClock, type RowSketch } from "@hearth/testing";

import {
  unmergedSegment,
  mergedOnce,
  mergedTo,
  PPROF,
  runQueries,
  segment,
  type StoredBlock,
  TREE,
} from "../support/query-blocks.ts";
import { selfByPath, sumsByStack } from "../support/read-reports.ts";
import type { LeafQuery } from "../../src/leaf/leaf-request.ts";
import { SectionCache } from "../../src/leaf/fetch/section-cache.ts";
import { SharedTables } from "../../src/leaf/stacks/shared-tables.ts";
import { FRESH_MS, IndexCatalog } from "../../src/symbols/index-catalog.ts";
import { LeafSymbolizer } from "../../src/symbols/leaf-symbolizer.ts";
import { queryOf } from "../support/leaf-requests.ts";

const { signal } = new AbortController();
/** The test profiles have this build ID. */
const build = { tenant: "acme", buildId: "ab12" };
/** The first two addresses lie in the same inlined call. */
const ROWS = Array.from({ length: 20 }, (_, id): RowSketch => ({
  labels: { service_name: "shop", __profile_type__: "cpu" },
  timeMs: 1000 + id,
  id,
  samples: [
    ["main;0x401050", 1n],
    ["main;0x401051;own", 2n],
    ["main;0x401051", 4n],
    ["0x401fff", 8n],
  ],
}));
const stacksOf = (inner: string) => ({
  [`main;${inner}`]: 100n,
  [`main;${inner};own`]: 40n,
  "app!0x401fff": 160n,
});
const FULL = stacksOf("checkout;price_of;scramble");
const ADDRESSES = {
  "main;app!0x401050": 20n,
  "main;app!0x401051;own": 40n,
  "main;app!0x401051": 80n,
  "app!0x401fff": 160n,
};

function setUp(blocks: readonly StoredBlock[]) {
  const clock = new ManualClock();
  const deps = { clock, random: seededRandom(1) };
  const bucket = new MemoryObjectStore(deps);
  const store = new DebugInfoStore({
    ...deps,
    tenantDeletions: { tenantDeletedMs: async () => 0 },
    openObjectStore: async () => bucket,
  });
  const ulids = new UlidFactory(deps);
  const caches = { cache: new SectionCache(2 ** 30), tables: new SharedTables() };
  const catalog = new IndexCatalog(bucket, caches.cache, clock);
  const upload = async (fixture: string | undefined, location = build): Promise<void> => {
    await store.delete(location, signal);
    await store.claim(
      location,
      { file: { name: "", goBuildId: "", otelFileId: "", type: 1 }, staleMs: 1 },
      signal,
    );
    await store.receive(location, ReadableStream.from([buildElf({})]), signal);
    await store.finish(location, signal);
    await clock.advance(60_000);
    if (fixture === undefined) return;
    const claim = (await IndexClaim.take(
      bucket,
      location,
      { nowMs: 0, staleMs: 0, memoryBytes: 0 },
      signal,
    )) as IndexClaim;
    await claim.finish(
      { state: "full", bytes: (await indexOf(fixtureFile(fixture))).bytes },
      ulids.next(),
      signal,
    );
  };
  const deletedMs = new Map<string, number>();
  const run = async (query: LeafQuery, maxLocations: Readonly<Record<string, number>> = { acme: 0 }) => {
    const symbolizer = new LeafSymbolizer(
      { maxLocations: new Map(Object.entries(maxLocations)), deletedMs, timeoutMs: 1000 },
      catalog,
      clock,
    );
    const { reports, requestCount } = await runQueries(
      blocks,
      { queries: [query] },
      { ...caches, symbolizer },
    );
    return {
      report: reports[0]!,
      requestCount,
      usage: symbolizer.usage,
      warnings: [...symbolizer.warnings].join(),
    };
  };
  const tree = async (query = TREE, maxLocations?: Readonly<Record<string, number>>) => {
    const { report, warnings } = await run(query, maxLocations);
    return { stacks: Object.fromEntries(selfByPath(report)), warnings };
  };
  return { clock, bucket, store, upload, run, tree, deletedMs };
}

describe.each<[string, () => Promise<StoredBlock[]>]>([
  ["an unmerged dataset", async () => [unmergedSegment(ROWS, 1)]],
  ["a block whose tree has the addresses", async () => [segment(ROWS, 1)]],
  ["a merged block", () => mergedTo(3, [unmergedSegment(ROWS, 1)])],
  ["a downsampled block", async () => mergedOnce(await mergedTo(3, [unmergedSegment(ROWS, 1)]), 5)],
])("native frames in %s", (_, blocksOf) => {
  it("follow each upload and deletion, although results are cached", async () => {
    const { clock, store, upload, tree } = setUp(await blocksOf());
    expect(await tree()).toEqual({ stacks: ADDRESSES, warnings: "" });
    await upload("c-names");
    expect(await tree()).toEqual({ stacks: stacksOf("checkout"), warnings: "" });
    await upload("c-gcc-fixed");
    expect(await tree()).toEqual({ stacks: FULL, warnings: "" });
    await store.delete(build, signal);
    await clock.advance(FRESH_MS);
    expect(await tree()).toEqual({ stacks: ADDRESSES, warnings: "" });
  });

  it("are named for filters and for pprof, and a repeated query reads no block", async () => {
    const { upload, tree, run } = setUp(await blocksOf());
    await upload("c-gcc-fixed");
    const { "app!0x401fff": _unnamed, ...named } = FULL;
    for (const filter of [{ callSite: ["main", "checkout"] }, { withFunctions: ["price_of"] }])
      expect((await tree(queryOf("tree", { selector: filter }))).stacks).toEqual(named);
    const { stacks } = sumsByStack((await run(PPROF)).report)!;
    expect(stacks.get("main;checkout+price_of+scramble")).toBe(100n);
    expect((await run(PPROF)).requestCount).toBe(0);
  });

  it.each(["list", "get", "getRange"] as const)(
    "keep their addresses only while %s fails",
    async (operation) => {
      const { bucket, upload, tree } = setUp(await blocksOf());
      await upload("c-gcc-fixed");
      Object.assign(bucket, {
        [operation]() {
          throw new UnavailableError("down");
        },
      });
      expect(await tree()).toEqual({
        stacks: ADDRESSES,
        warnings: expect.stringContaining("cannot be read"),
      });
      Reflect.deleteProperty(bucket, operation);
      expect(await tree()).toEqual({ stacks: FULL, warnings: "" });
    },
  );
});

it.each([
  { why: "another tenant has the file", location: { ...build, tenant: "other" }, warning: /^$/u },
  { why: "symbolization is off", maxLocations: {}, warning: /^$/u },
  { why: "there are too many", maxLocations: { acme: 2 }, warning: /max-unresolved-locations/u },
  { why: "the file has no index yet", isIndexed: false, warning: /still being indexed/u },
])("frames keep their addresses if $why", async ({ location, maxLocations, isIndexed = true, warning }) => {
  const { upload, tree } = setUp([unmergedSegment(ROWS, 1)]);
  await upload(isIndexed ? "c-gcc-fixed" : undefined, location);
  expect(await tree(TREE, maxLocations)).toEqual({
    stacks: ADDRESSES,
    warnings: expect.stringMatching(warning),
  });
});

it.each(["missing", "truncated", "corrupt"])("reports an index that is %s", async (fault) => {
  const { bucket, upload, run } = setUp([unmergedSegment(ROWS, 1)]);
  await upload("c-gcc-fixed");
  const { key } = (await listObjects(bucket, "", signal)).find((each) => each.key.endsWith(".index"))!;
  const bytes = Uint8Array.from(await bucket.get(key, signal));
  if (fault === "missing") await bucket.delete(key, signal);
  else await bucket.put(key, fault === "truncated" ? bytes.subarray(0, 20) : bytes.fill(0, -8), {}, signal);
  expect((await run(TREE)).usage?.unreadableIndexes).toEqual({ "acme/ab12": key.slice(-32, -6) });
});

it("names nothing with the files of a deleted tenant, even if they are cached", async () => {
  const { upload, tree, clock, deletedMs } = setUp([unmergedSegment(ROWS, 1)]);
  await upload("c-gcc-fixed");
  expect(await tree()).toEqual({ stacks: FULL, warnings: "" });
  deletedMs.set("acme", clock.nowMs());
  expect(await tree()).toEqual({ stacks: ADDRESSES, warnings: "" });
  await upload("c-gcc-fixed");
  expect(await tree()).toEqual({ stacks: FULL, warnings: "" });
});

it("does not ask for debug information if all frames have names", async () => {
  const rows = ROWS.map((row): RowSketch => ({ ...row, samples: [["main", 1n]] }));
  const { bucket, tree } = setUp([unmergedSegment(rows.slice(0, 10), 1), segment(rows.slice(10), 2)]);
  Object.assign(bucket, { list: undefined });
  expect(await tree()).toEqual({ stacks: { main: 20n }, warnings: "" });
});
