import type { SectionKind } from "@hearth/block";
import type { LabelMatcher } from "@hearth/labels";
import type { RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { queryOf } from "../../../test/support/leaf-requests.ts";
import { runQueries, PPROF, segment, TREE } from "../../../test/support/query-blocks.ts";
import type { LeafRequest } from "../leaf-request.ts";
import { SectionCache } from "./section-cache.ts";

const row = (service_name: string, id: number): RowSketch => ({
  labels: { service_name, __profile_type__: "cpu", pod: id % 2 === 0 ? "a" : "b" },
  timeMs: 1_700_000_000_000 + id,
  id,
  samples: [
    ["main", 1n],
    ["main;work", 5n],
  ],
});
const block = segment([row("shop", 1), row("shop", 2), row("till", 3)], 1);
const shop = { ...block.meta, datasets: block.meta.datasets.filter(({ service }) => service === "shop") };
const one = { ...block, meta: shop };

const SERIES = queryOf("timeSeries", { stepMs: 60_000n });

/**
 * Returns the number of bytes from the start of section `first` to the end of section `last` in the
 * test block's only dataset.
 */
function bytesOf(first: SectionKind, last: SectionKind): number {
  const sectionOf = (kind: SectionKind) => shop.datasets[0]!.sections.find((one) => one.kind === kind)!;
  return sectionOf(last).offset + sectionOf(last).sizeBytes - sectionOf(first).offset;
}

function sizeOf(...kinds: SectionKind[]): number {
  return kinds.reduce((sum, kind) => sum + bytesOf(kind, kind), 0);
}

const labelIs = (name: string, wanted: string): LabelMatcher => ({
  name,
  matches: (value) => value === wanted,
});

describe("sections", () => {
  it.each<{ name: string; request: Partial<LeafRequest>; requests: number; bytes: number }>([
    { name: "for a flame graph", request: {}, requests: 1, bytes: bytesOf("samples", "symbols") },
    {
      name: "for a flame graph of one service and type",
      request: { matchers: [labelIs("service_name", "shop"), labelIs("__profile_type__", "cpu")] },
      requests: 1,
      bytes: bytesOf("samples", "symbols"),
    },
    {
      name: "for some pods, after the series, which may not match",
      request: { matchers: [labelIs("pod", "a")] },
      requests: 2,
      bytes: sizeOf("series") + bytesOf("samples", "symbols"),
    },
    {
      name: "for all pods but one",
      request: { matchers: [{ name: "pod", matches: (value) => value !== "a" }] },
      requests: 1,
      bytes: bytesOf("samples", "symbols"),
    },
    {
      name: "for unknown pods",
      request: { matchers: [labelIs("pod", "c")] },
      requests: 1,
      bytes: sizeOf("series"),
    },
    {
      name: "for a pprof profile",
      request: { queries: [PPROF] },
      requests: 1,
      bytes: bytesOf("samples", "symbols"),
    },
    {
      name: "for a time series",
      request: { queries: [SERIES] },
      requests: 1,
      bytes: bytesOf("series", "profiles"),
    },
    {
      name: "for labels",
      request: { queries: [queryOf("labelNames")] },
      requests: 1,
      bytes: sizeOf("series"),
    },
  ])("are fetched together $name", async ({ request, requests, bytes }) => {
    const { requestCount, usage } = await runQueries([one], request);
    expect({ requestCount, bytes: Number(usage.fetchedBytes) }).toEqual({ requestCount: requests, bytes });
  });

  it.each<{ name: string; request: Partial<LeafRequest>; requests: number }>([
    { name: "for a flame graph", request: {}, requests: 1 },
    { name: "for labels", request: { queries: [queryOf("labelNames")] }, requests: 1 },
    // The samples are stored before the series, so they take a second request.
    { name: "for pods in the first dataset", request: { matchers: [labelIs("pod", "a")] }, requests: 2 },
  ])("are fetched together with those of other datasets $name", async ({ request, requests }) => {
    expect((await runQueries([block], request)).requestCount).toBe(requests);
  });

  it("are not fetched again if they are cached", async () => {
    const cache = new SectionCache(1 << 20);
    await runQueries([one], { queries: [SERIES] }, { cache });
    const { requestCount, usage } = await runQueries([one], { queries: [TREE] }, { cache });
    expect({ requestCount, bytes: Number(usage.fetchedBytes) }).toEqual({
      requestCount: 1,
      bytes: bytesOf("samples", "symbols"),
    });
  });
});
