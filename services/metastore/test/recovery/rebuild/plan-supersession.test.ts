import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { seededRandom } from "@hearth/runtime";
import { packOrigin, type MergedBlock } from "../../../src/recovery/rebuild/output-group.ts";
import { planSupersession, type SupersessionPlan } from "../../../src/recovery/rebuild/plan-supersession.ts";
import { BucketHistory, bucketOf } from "../../support/bucket-history.ts";
import { START_MS, ulidAt } from "../../support/blocks.ts";

const random = seededRandom(11);
/** Maps single-letter names to block IDs. The IDs sort in the same order as the letters. */
const ids = Object.fromEntries(
  Array.from("abcdefghijklmnop", (name, at) => [name, ulidAt(START_MS + at * 1_000, random)]),
);
const nameOf = new Map(Object.entries(ids).map(([name, id]) => [id, name]));

interface Output {
  readonly sources: string;
  readonly of?: number;
  readonly level?: number;
  readonly tenant?: string;
  /**
   * Marks the block as having been rewritten to remove deleted data. The value is the sequence
   * number of the last deletion that was applied.
   */
  readonly rewrite?: number;
}

/**
 * Runs `planSupersession` on a bucket in which every block is named by a single letter. `segments`
 * lists the segments, and `outputs` describes each compacted block and its sources.
 */
function plan(segments: string, outputs: Record<string, Output>): Record<keyof SupersessionPlan, string> {
  const merged = Object.entries(outputs).map(
    ([name, { sources, of = 1, level = 1, tenant = "acme", rewrite }]) => ({
      id: ids[name]!,
      shard: 1,
      level,
      tenant,
      minTimeMs: START_MS,
      origin: packOrigin({
        sources: Array.from(sources, (source) => ids[source]!),
        outputCount: of,
        ...(rewrite !== undefined && { isRewrite: true, deletionsApplied: rewrite }),
      }),
    }),
  );
  const { superseded, orphaned, doubtful } = planSupersession({
    segments: Array.from(segments, (name) => ({ id: ids[name]!, shard: 1 })),
    merged,
  });
  return { superseded: named(superseded), orphaned: named(orphaned), doubtful: named(doubtful) };
}

function named(set: ReadonlySet<string>): string {
  const sorted = [...set].toSorted((a, b) => (a < b ? -1 : 1));
  return sorted.map((id) => nameOf.get(id)).join("");
}

const acme = (sources: string, of: number): Output => ({ sources, of, tenant: "acme" });
const other = (sources: string, of: number): Output => ({ sources, of, tenant: "other" });
const nothing = { superseded: "", orphaned: "", doubtful: "" };

describe("planSupersession", () => {
  it.each<{ name: string; segments: string; outputs: Record<string, Output>; want: Partial<typeof nothing> }>(
    [
      { name: "segments without outputs are registered", segments: "abc", outputs: {}, want: {} },
      {
        name: "the outputs of a job replace its sources",
        segments: "abc",
        outputs: { k: acme("ab", 2), l: other("ab", 2) },
        want: { superseded: "ab" },
      },
      {
        name: "a rewritten block replaces its source",
        segments: "",
        outputs: { k: acme("ab", 1), l: { sources: "k", rewrite: 7 } },
        want: { superseded: "k" },
      },
      {
        name: "the last of a chain of rewrites is registered",
        segments: "ab",
        outputs: { m: acme("ab", 1), l: { sources: "m", rewrite: 7 }, k: { sources: "l", rewrite: 9 } },
        want: { superseded: "ablm" },
      },
      {
        name: "the last of a chain is registered even if blocks in between are gone",
        segments: "",
        outputs: { k: { sources: "l", rewrite: 9 } },
        want: {},
      },
      {
        name: "a rewritten block is accepted with other outputs of its source's job",
        segments: "ab",
        outputs: { k: acme("ab", 2), l: other("ab", 2), m: { sources: "k", rewrite: 7 } },
        want: { superseded: "abk" },
      },
      {
        name: "a rewritten block is accepted if its source is gone and the source's own sources exist",
        segments: "ab",
        outputs: { l: other("ab", 2), m: { sources: "k", rewrite: 7 } },
        want: { orphaned: "l", doubtful: "ab" },
      },
      {
        name: "a block made from a rewritten one replaces it",
        segments: "",
        outputs: { k: acme("ab", 1), l: { sources: "k", rewrite: 7 }, m: { sources: "l", level: 2 } },
        want: { superseded: "kl" },
      },
      {
        name: "a rewritten block is orphaned by a merge of its source",
        segments: "",
        outputs: { k: acme("ab", 1), l: { sources: "k", rewrite: 7 }, m: { sources: "k", level: 2 } },
        want: { superseded: "k", orphaned: "l" },
      },
      {
        name: "outputs replace their sources even if some of these have been removed",
        segments: "b",
        outputs: { k: acme("ab", 2), l: other("ab", 2) },
        want: { superseded: "b" },
      },
      {
        name: "incomplete outputs are left out while their sources exist",
        segments: "abc",
        outputs: { k: acme("ab", 2) },
        want: { orphaned: "k" },
      },
      {
        name: "incomplete outputs are registered if their sources are gone",
        segments: "c",
        outputs: { k: acme("ab", 2) },
        want: {},
      },
      {
        name: "incomplete outputs are registered together with the remaining sources",
        segments: "b",
        outputs: { k: acme("ab", 2) },
        want: { doubtful: "b" },
      },
      {
        name: "a job on outputs supersedes them, and they supersede their sources",
        segments: "ab",
        outputs: { k: acme("ab", 1), m: { sources: "k", level: 2 } },
        want: { superseded: "abk" },
      },
      {
        name: "a block that was compacted further had been registered, even if other outputs are missing",
        segments: "ab",
        outputs: { k: acme("ab", 2), m: { sources: "k", level: 2 } },
        want: { superseded: "k", doubtful: "ab" },
      },
      {
        name: "of two jobs with a common source, the one with the smallest output id is accepted",
        segments: "abc",
        outputs: { k: acme("bc", 1), l: acme("ab", 1) },
        want: { superseded: "bc", orphaned: "l" },
      },
      {
        name: "the other job is accepted if it has data that exists nowhere else",
        segments: "bc",
        outputs: { k: acme("bc", 1), l: acme("ab", 1) },
        want: { superseded: "b", orphaned: "k" },
      },
      {
        name: "the other job is accepted if it was compacted further",
        segments: "abc",
        outputs: { k: acme("bc", 1), l: acme("ab", 1), m: { sources: "l", level: 2 } },
        want: { superseded: "abl", orphaned: "k" },
      },
      {
        name: "both jobs are accepted if each has data that exists nowhere else",
        segments: "b",
        outputs: { k: acme("bc", 1), l: acme("ab", 1) },
        want: { superseded: "b", doubtful: "l" },
      },
      {
        name: "a dissolved job is left out if all its sources exist",
        segments: "",
        outputs: { k: acme("ab", 1), l: acme("a", 1), m: acme("b", 1) },
        want: { orphaned: "lm" },
      },
      {
        name: "of two blocks with the same rows, the one that was compacted further is kept",
        segments: "",
        outputs: { k: acme("ab", 1), l: acme("ab", 1), m: { sources: "l", level: 2 } },
        want: { superseded: "l", orphaned: "k" },
      },
      {
        name: "a tier block replaces its sources, whatever their level",
        segments: "",
        outputs: {
          k: { sources: "ab", level: 3 },
          l: { sources: "k", level: 5 },
          m: { sources: "l", level: 6 },
          n: { sources: "cd", level: 3 },
          o: { sources: "n", level: 6 },
        },
        want: { superseded: "kln" },
      },
      {
        name: "the sources of a tier block cannot be blocks that still have to be merged",
        segments: "",
        outputs: { k: { sources: "ab", level: 2 }, l: { sources: "k", level: 5 } },
        want: {},
      },
      {
        name: "of two sums of one block for different tiers, one is accepted",
        segments: "",
        outputs: {
          k: { sources: "ab", level: 3 },
          l: { sources: "k", level: 6 },
          m: { sources: "k", level: 5 },
        },
        want: { superseded: "k", orphaned: "m" },
      },
      {
        name: "the same holds if the common source is gone, and only one of them reveals its level",
        segments: "",
        outputs: {
          k: { sources: "a", level: 3 },
          l: { sources: "kb", level: 5 },
          m: { sources: "bc", level: 6 },
          n: { sources: "cd", level: 5 },
        },
        want: { superseded: "k", orphaned: "m" },
      },
      {
        name: "a rewritten tier block replaces its source",
        segments: "",
        outputs: { k: { sources: "a", level: 6 }, l: { sources: "k", level: 6, rewrite: 7 } },
        want: { superseded: "k" },
      },
      {
        name: "a segment that may be part of a missing block is doubtful",
        segments: "ac",
        outputs: { m: { sources: "b", level: 2 } },
        want: { doubtful: "a" },
      },
      {
        name: "an origin is ignored if a source has the wrong level",
        segments: "a",
        outputs: { k: { sources: "al", of: 1, level: 2 }, l: { sources: "k", level: 2 } },
        want: {},
      },
      { name: "a block cannot replace itself", segments: "", outputs: { k: acme("k", 1) }, want: {} },
    ],
  )("$name", ({ segments, outputs, want }) => {
    expect(plan(segments, outputs)).toEqual({ ...nothing, ...want });
  });

  it("registers all blocks that do not name their sources", () => {
    const merged: MergedBlock[] = [
      { id: ids["k"]!, shard: 1, level: 1, tenant: "acme", minTimeMs: START_MS, origin: undefined },
    ];
    const { superseded, orphaned, doubtful } = planSupersession({
      segments: [{ id: ids["a"]!, shard: 1 }],
      merged,
    });
    expect([...superseded, ...orphaned, ...doubtful]).toEqual([]);
  });
});

const dice = fc.array(fc.nat({ max: 1_000 }), { minLength: 40, maxLength: 400, size: "max" });
/**
 * The options for the property tests. Shrinking is disabled, because it takes longer to shrink a
 * failing history than to debug it at full size.
 */
const RUNS = { numRuns: 200, endOnFailure: true };
type Objects = BucketHistory["objects"];

/**
 * For each row in the bucket, counts how many copies the index would hold if the plan were carried
 * out.
 */
function timesHeld(objects: Objects, { superseded, orphaned }: SupersessionPlan): Map<string, number> {
  const held = new Map<string, number>();
  for (const { id, rows } of objects.values()) {
    const isRegistered = !superseded.has(id) && !orphaned.has(id);
    for (const row of rows) held.set(row, (held.get(row) ?? 0) + (isRegistered ? 1 : 0));
  }
  return held;
}

function rowsOf(objects: Objects): string[] {
  return [...objects.values()].flatMap(({ rows }) => [...rows]).toSorted();
}

describe("for any history of a bucket", () => {
  const disorder = { deletesInOrder: false, hasRetries: true };

  it("no row is lost, and none occurs twice unless a block is doubtful", () => {
    fc.assert(
      fc.property(dice, (rolls) => {
        const history = new BucketHistory(disorder, rolls);
        const decided = planSupersession(history.bucket());
        const held = timesHeld(history.objects, decided);
        const most = decided.doubtful.size > 0 ? Infinity : 1;
        expect([...held].filter(([, times]) => times < 1 || times > most)).toEqual([]);
        expect([...decided.superseded].filter((id) => decided.orphaned.has(id))).toEqual([]);
      }),
      RUNS,
    );
  });

  it("no row is lost that still exists, whatever else is gone", () => {
    fc.assert(
      fc.property(dice, fc.nat(), fc.double({ min: 0, max: 1, noNaN: true }), (rolls, seed, share) => {
        const { objects } = new BucketHistory(disorder, rolls);
        const chance = seededRandom(seed);
        for (const id of objects.keys()) if (chance.next() < share) objects.delete(id);
        const held = timesHeld(objects, planSupersession(bucketOf(objects.values())));
        expect([...held].filter(([, times]) => times < 1)).toEqual([]);
      }),
      RUNS,
    );
  });

  it("the order of the listing does not matter", () => {
    fc.assert(
      fc.property(dice, (rolls) => {
        const { objects } = new BucketHistory(disorder, rolls);
        const there = planSupersession(bucketOf(objects.values()));
        const back = planSupersession(bucketOf([...objects.values()].toReversed()));
        expect(sorted(back)).toEqual(sorted(there));
      }),
      RUNS,
    );
  });
});

describe("if nothing went wrong except that workers stopped", () => {
  const order = { deletesInOrder: true, hasRetries: false };

  it("each row is in the index exactly once", () => {
    fc.assert(
      fc.property(dice, (rolls) => {
        const { objects, registered } = new BucketHistory(order, rolls);
        const { superseded, orphaned } = planSupersession(bucketOf(objects.values()));
        const kept = new Map([...objects].filter(([id]) => !superseded.has(id) && !orphaned.has(id)));
        expect(rowsOf(kept)).toEqual(rowsOf(registered));
      }),
      RUNS,
    );
  });

  it("everything is registered after the superseded and orphaned blocks are removed", () => {
    fc.assert(
      fc.property(dice, (rolls) => {
        const { objects } = new BucketHistory(order, rolls);
        const { superseded, orphaned } = planSupersession(bucketOf(objects.values()));
        for (const id of [...superseded, ...orphaned]) objects.delete(id);
        const again = planSupersession(bucketOf(objects.values()));
        expect([...again.superseded, ...again.orphaned]).toEqual([]);
      }),
      RUNS,
    );
  });
});

function sorted({ superseded, orphaned, doubtful }: SupersessionPlan): string[][] {
  return [superseded, orphaned, doubtful].map((set) => [...set].toSorted());
}
