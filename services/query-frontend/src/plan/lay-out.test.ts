import { create } from "@bufbuild/protobuf";
import { rollupPeriodOf, kindOfLevel } from "@hearth/block";
import { QueryMetadataResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { atOnce } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { expect, it } from "@jest/globals";
import fc from "fast-check";

import { blockMeta } from "../../test/fakes.ts";
import { layOutDownsampled, rollupWindowOf } from "./lay-out.ts";
import { plannedBlocks, SAMPLE_SECTIONS } from "./planned-blocks.ts";
import { leafRange, allowSubsamples } from "./query-scope.ts";

/** These are the times at and around each full hour, and one in between. */
const TIMES = Array.from({ length: 14 }, (_, hour) =>
  [-1, 0, 1, 777_777].map((ms) => (hour + 1) * HOUR_MS + ms),
).flat();
const PERIODS = [2, 3, 4, 8, 9, 12].map((hour) =>
  rollupPeriodOf(kindOfLevel(hour % 8 === 4 ? 9 : 8), hour * HOUR_MS)!,
);
const anySpan = fc
  .tuple(fc.constantFrom(...TIMES), fc.constantFrom(...TIMES))
  .map((ends) => ({ startMs: Math.min(...ends), endMs: Math.max(...ends) }));
const anyQuery = fc.record({
  range: anySpan,
  spans: fc.array(anySpan, { minLength: 1, maxLength: 6 }),
  periods: fc.subarray(PERIODS),
  stepMs: fc.constantFrom(0, HOUR_MS, 3 * HOUR_MS),
  leafBytes: fc.constantFrom(1, 1e9),
  maxLeaves: fc.integer({ min: 1, max: 20 }),
});

it("reads each millisecond of the range in exactly one leaf, and only whole hours of rollups", () => {
  const property = fc.property(anyQuery, ({ range, spans, periods, stepMs, maxLeaves, leafBytes }) => {
    const allowedDownsampling = allowSubsamples(
      undefined,
      stepMs ? { steps: { ...range, endMs: range.endMs + 1, stepMs } } : {},
    );
    const scope = { tenants: ["acme"], range, matchers: [], sections: SAMPLE_SECTIONS, allowedDownsampling };
    const window = rollupWindowOf(scope);
    const rollups = periods
      .filter(({ startMs, endMs }) => window && startMs < window.endMs && endMs > window.startMs)
      .map((period) => ({ ...period, endMs: period.endMs - 1 }));
    const blocks = [...spans.map((span) => ({ ...span, kind: kindOfLevel(2) })), ...rollups].map(
      ({ kind, startMs, endMs }, i) =>
        blockMeta({
          id: `${i}`,
          level: kind.storedLevel,
          shard: i % 2,
          minTimeMs: BigInt(startMs),
          maxTimeMs: BigInt(endMs),
        }),
    );
    const found = atOnce(plannedBlocks(create(QueryMetadataResponseSchema, { blocks }), SAMPLE_SECTIONS));
    const { leaves, rolledUp = [] } = atOnce(
      layOutDownsampled(found, scope, { leafBytes, blockCostBytes: 1, maxLeaves, maxReadBytes: 0 }),
    );
    const reads = leaves.flatMap((leaf) =>
      leaf.blocks.map((block) => ({ ...block, ...leafRange(scope, leaf) })),
    );

    for (const [i, { startMs, endMs }] of spans.entries()) {
      const own = reads.filter(({ id, meta }) => id === `${i}` || kindOfLevel(meta.level).type === "rollup");
      const countAt = (ms: number): number =>
        own.filter(
          (read) =>
            (kindOfLevel(read.meta.level).type === "rollup") ===
              rolledUp.some((span) => ms >= span.startMs && ms < span.endMs) &&
            ms >= read.minTimeMs &&
            ms <= read.maxTimeMs &&
            ms >= read.startTimeMs &&
            ms <= read.endTimeMs,
        ).length;
      const times = TIMES.filter((ms) => ms >= startMs && ms <= endMs);
      expect(times.map(countAt)).toEqual(times.map((ms) => Number(ms >= range.startMs && ms <= range.endMs)));
    }
    const cuts = rolledUp.flatMap(({ startMs, endMs }) => [startMs, endMs]);
    expect(cuts.filter((ms) => ms % HOUR_MS > 0)).toEqual([]);
  });
  fc.assert(property, { numRuns: 200 });
});
