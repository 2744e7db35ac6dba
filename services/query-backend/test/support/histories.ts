/** Generates histories of pushes, and queries over them. */
import type { DataDeletion } from "@hearth/block/deletions";
import type { LabelMatcher } from "@hearth/labels";
import fc from "fast-check";
import type { LeafQuery } from "../../src/leaf/leaf-request.ts";
import { PPROF, TREE } from "./query-blocks.ts";
import { queryOf } from "./leaf-requests.ts";

export const START = 1_700_000_000_000;
const SEGMENTS = 9;

const anyRow = fc.record({
  labels: fc.record({
    __profile_type__: fc.constantFrom("cpu", "cpu", "wall"),
    pod: fc.constantFrom("a", "b"),
    service_name: fc.constantFrom("shop", "shop", "till"),
  }),
  lateMs: fc.nat(7),
  timeRestNanos: fc.constantFrom(0, 1),
  samples: fc.uniqueArray(
    fc.tuple(
      fc.constantFrom("main", "main;work", "main;work+inlined", "main;0x7f"),
      fc.oneof(fc.bigInt({ min: 1n, max: 9n }), fc.bigInt({ min: 2n ** 51n, max: 2n ** 55n })),
    ),
    { selector: ([stack]) => stack, minLength: 1 },
  ),
});

const anyPush = fc.record({
  row: anyRow,
  segment: fc.nat(SEGMENTS - 1),
  /**
   * The number of segments between the original push and its retry, or 0 if the row is pushed only
   * once.
   */
  again: fc.constantFrom(0, 0, 0, 0, 0, 0, 0, 1, 2),
});

/**
 * Generates a history of pushes. Each row goes into the segment that corresponds to its timestamp,
 * and some rows are duplicated in a later segment.
 */
export const anyHistory = fc.array(anyPush, { minLength: 10, maxLength: 50 }).map((pushes) =>
  pushes.map(({ row: { lateMs, ...row }, segment, again }, id) => ({
    row: { ...row, id, timeMs: START + segment * 5 + lateMs },
    segments: [segment, Math.min(segment + again, SEGMENTS - 1)],
  })),
);

/**
 * Generates a block layout. Each entry gives a block's level and the segments that are merged into
 * that block.
 */
export const anyLayout = fc.constantFrom(
  [{ level: 3, segments: [0, 1, 2, 3, 4, 5, 6, 7, 8] }],
  [0, 3, 6].map((first) => ({ level: 2, segments: [first, first + 1, first + 2] })),
  [
    { level: 3, segments: [0, 1, 2] },
    { level: 2, segments: [3, 4] },
    { level: 2, segments: [5, 6] },
    { level: 1, segments: [7] },
    { level: 0, segments: [8] },
  ],
);

export const anyMatchers = fc.constantFrom<LabelMatcher[][]>(
  [],
  [labelIs("__profile_type__", "cpu")],
  [labelIs("__profile_type__", "cpu"), labelIs("pod", "a")],
  [labelIs("service_name", "shop"), labelIs("__profile_type__", "wall")],
  [labelIs("pod", "none")],
);

export const anyRange = fc.oneof(
  { weight: 3, arbitrary: fc.constant({ startMs: START, endMs: START + 1000 }) },
  fc
    .tuple(fc.nat(52), fc.nat(52))
    .map(([a, b]) => ({ startMs: START + Math.min(a, b), endMs: START + Math.max(a, b) })),
);

/**
 * Generates a list of deletions, which is usually empty. Each deletion covers a time range and
 * targets one pod, one service or all of a tenant's series.
 */
export const anyDeletions: fc.Arbitrary<DataDeletion[]> = fc.oneof(
  { weight: 2, arbitrary: fc.constant<DataDeletion[]>([]) },
  fc.array(
    fc.record({
      number: fc.nat(9),
      tenant: fc.constantFrom("acme", "acme", "other"),
      matchers: fc.constantFrom<DataDeletion["matchers"]>(
        [{ name: "pod", operator: "=", value: "a" }],
        [{ name: "service_name", operator: "=", value: "till" }],
        [],
      ),
      startMs: fc.nat(52).map((ms) => START + ms),
      endMs: fc.nat(52).map((ms) => START + ms),
    }),
    { minLength: 1, maxLength: 2 },
  ),
);

export const anyQueries = fc.constantFrom<LeafQuery[][]>(
  [TREE],
  [PPROF],
  [TREE, PPROF],
  [TREE, queryOf("labelNames")],
  [queryOf("tree", { selector: { withFunctions: ["work"] } })],
  [queryOf("pprof", { selector: { withoutFunctions: ["work"] } })],
  [TREE, queryOf("tree", { selector: { callSite: ["main"] } })],
  [PPROF, queryOf("timeSeries", { originMs: BigInt(START), stepMs: 10n })],
);

export function labelIs(name: string, wanted: string): LabelMatcher {
  return { name, matches: (value) => value === wanted };
}
