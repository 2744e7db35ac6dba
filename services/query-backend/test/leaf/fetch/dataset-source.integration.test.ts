import { describe, expect, it } from "@jest/globals";
import { isUnmerged } from "@hearth/block";
import { compileDeletion } from "@hearth/block/deletions";
import { DataLossError } from "@hearth/errors";
import { costlyRuns, type RowSketch } from "@hearth/testing";
import fc from "fast-check";
import {
  anyDeletions,
  anyHistory,
  anyMatchers,
  anyQueries,
  anyRange,
  labelIs,
  START,
} from "../../support/histories.ts";
import {
  corrupt,
  unmergedSegment,
  mergedOnce,
  PPROF,
  runQueries,
  segment,
  type StoredBlock,
  TREE,
} from "../../support/query-blocks.ts";
import { contentOf } from "../../support/read-reports.ts";
import type { LeafRequest } from "../../../src/leaf/leaf-request.ts";
import { queryOf } from "../../support/leaf-requests.ts";

const rowOf = (service: string, id: number): RowSketch => ({
  labels: { service_name: service, __profile_type__: "cpu", pod: "a" },
  timeMs: START,
  id,
  samples: [["main;work", 1n]],
});

describe("unmerged datasets", () => {
  it("give the same results as merged datasets, before and after a merge", async () => {
    const anyScenario = fc.record({
      matchers: anyMatchers,
      range: anyRange,
      queries: anyQueries,
      deletions: anyDeletions,
    });
    await fc.assert(
      fc.asyncProperty(anyHistory, anyScenario, async (history, { range, deletions, ...scenario }) => {
        // Most rows are listed for the same segment twice, as if their push had been retried.
        const pushes = history.flatMap(({ row, segments }) => segments.map((number) => ({ row, number })));
        const segments = [...Map.groupBy(pushes, ({ number }) => number).values()];
        const build = (make: typeof segment): StoredBlock[] =>
          segments.map((own) =>
            make(
              own.map(({ row }) => row),
              own[0]!.number,
            ),
          );
        const resultOf = async (blocks: readonly StoredBlock[]): Promise<unknown> => {
          const compiled = new Map(blocks.map((_, position) => [position, deletions.map(compileDeletion)]));
          const { reports, usage } = await runQueries(blocks, { ...scenario, ...range, deletions: compiled });
          return [reports.map(contentOf), usage.profileCount];
        };
        const unmerged = build(unmergedSegment);
        fc.pre(unmerged.every(({ meta }) => meta.datasets.every(isUnmerged)));
        expect(await resultOf(unmerged)).toEqual(await resultOf(build(segment)));
        const merged = [await mergedOnce(unmerged), await mergedOnce(build(segment))] as const;
        expect(await resultOf(merged[0])).toEqual(await resultOf(merged[1]));
      }),
      { numRuns: costlyRuns(25) },
    );
  });

  it.each<{ name: string; request: Partial<LeafRequest>; read: string[] }>([
    { name: "labels", request: { queries: [queryOf("labelNames")] }, read: ["rows"] },
    { name: "a flame graph", request: {}, read: ["batches", "rows"] },
    {
      name: "a flame graph of one pod",
      request: { matchers: [labelIs("pod", "a")] },
      read: ["batches", "rows"],
    },
    { name: "several queries", request: { queries: [TREE, PPROF] }, read: ["batches", "rows"] },
  ])("cost one request per segment: $name", async ({ request, read }) => {
    const blocks = [1, 2, 3].map((number) =>
      unmergedSegment(
        [1, 2, 3].map((id) => rowOf("shop", number * 3 + id)),
        number,
      ),
    );
    const result = await runQueries(blocks, request);
    expect({ requestCount: result.requestCount, read: [...result.read].sort() }).toEqual({
      requestCount: 3,
      read,
    });
  });

  it("are fetched from many segments at once, even if each segment has many of them", async () => {
    const services = ["a", "b", "c", "d", "e"];
    const blocks = Array.from({ length: 40 }, (_, number) =>
      unmergedSegment(
        services.map((service) => rowOf(service, number)),
        number,
      ),
    );
    const { requestCount, roundTrips, usage } = await runQueries(blocks, {});
    expect({ requestCount, profileCount: usage.profileCount }).toEqual({
      requestCount: 40,
      profileCount: 200n,
    });
    expect(roundTrips).toBeLessThan(10);
  });

  it.each(["rows", "batches"] as const)("are rejected if the section %s is corrupt", async (kind) => {
    const block = corrupt(unmergedSegment([rowOf("shop", 1)], 1), [kind]);
    await expect(runQueries([block], {})).rejects.toThrow(DataLossError);
  });
});
