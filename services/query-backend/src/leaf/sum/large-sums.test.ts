import { describe, expect, it } from "@jest/globals";
import type { RowSketch } from "@hearth/testing";
import { mergedTo, PPROF, runQueries, segment, TREE } from "../../../test/support/query-blocks.ts";
import { contentOf } from "../../../test/support/read-reports.ts";

describe("sums beyond the largest signed 64-bit integer", () => {
  const huge = [1, 2, 3, 4, 5].map((id) => segment([rowOf(id)], id));
  function rowOf(id: number): RowSketch {
    const labels = { service_name: "shop", __profile_type__: "cpu" };
    return {
      labels,
      timeMs: 1_700_000_000_000 + id,
      id,
      samples: [
        ["main;work", 2n ** 62n],
        ["idle", 3n],
      ],
    };
  }

  it.each([0, 1, 2, 3])("are clamped at level %i, while other sums stay exact", async (level) => {
    const { reports } = await runQueries(await mergedTo(level, huge), { queries: [TREE, PPROF] });
    const [tree, pprof] = reports.map(contentOf);
    const stacks = new Map([
      ["main;work", 2n ** 63n - 1n],
      ["idle", 15n],
    ]);
    expect(tree).toEqual(stacks);
    expect(pprof).toEqual({ total: 2n ** 63n - 1n, stacks });
  });
});
