import { describe, expect, it } from "@jest/globals";
import { exactToBigInt } from "@hearth/columns";
import { buildProfileColumns, sketchRows, type RowSketch } from "@hearth/testing";
import fc from "fast-check";
import { readColumnsHeader } from "../src/columns-header.ts";
import { decodeProfileColumns, encodeProfileColumns } from "../src/encode-profile-columns.ts";
import type { ProfileColumns } from "../src/profile-columns.ts";
import { ProfileCounter } from "../src/profile-counter.ts";
import { sumRows } from "../src/sum-rows.ts";

const SESSION = "__session_id__";

const anyRow: fc.Arbitrary<RowSketch> = fc.record({
  labels: fc.record({ pod: fc.constantFrom("a", "b"), [SESSION]: fc.constantFrom("1", "2") }),
  timeMs: fc.integer({ min: 1_700_000_000_000, max: 1_700_000_000_003 }),
  timeRestNanos: fc.integer({ min: 0, max: 1 }),
  id: fc.integer({ min: 0, max: 3 }),
  samples: fc.uniqueArray(
    fc.tuple(
      fc.constantFrom("f", "f;g", "h"),
      fc.bigInt({ min: 1n, max: 2n ** 58n }),
      fc.integer({ min: 0, max: 2 }),
    ),
    { selector: ([stack, , span]) => `${stack}/${span}` },
  ),
});
const identity = (row: RowSketch): string =>
  JSON.stringify([row.labels, row.timeMs, row.timeRestNanos, row.id]);

/**
 * Generates several batches of profiles. A profile may appear more than once, but its copies always
 * have the same content.
 */
const anyParts = fc.uniqueArray(anyRow, { selector: identity, minLength: 1, maxLength: 10 }).chain((rows) =>
  fc.array(fc.array(fc.constantFrom(...rows), { minLength: 1, maxLength: 4 }), {
    minLength: 1,
    maxLength: 4,
  }),
);

/**
 * We put this row first in every batch, so that each frame gets the same address in all batches.
 * This is necessary because `buildProfileColumns` assigns addresses in the order it first sees the
 * frames.
 */
const vocabulary: RowSketch = {
  labels: { pod: "v", [SESSION]: "1" },
  timeMs: 1,
  id: 0,
  samples: [
    ["f;g", 1n],
    ["h", 1n],
  ],
};
const columnsOf = (part: readonly RowSketch[]): ProfileColumns => buildProfileColumns([vocabulary, ...part]);

/** Computes the expected sums, keyed first by pod and then by stack trace and span. */
function model(
  rows: readonly RowSketch[],
): Record<string, { time: number; samples: Record<string, bigint> }> {
  const sums: Record<string, { time: number; samples: Record<string, bigint> }> = {};
  for (const row of new Map(rows.map((each) => [identity(each), each])).values()) {
    const time = row.timeMs * 10 + (row.timeRestNanos ?? 0);
    const sum = (sums[row.labels["pod"]!] ??= { time, samples: {} });
    sum.time = Math.min(sum.time, time);
    for (const [stack, value, span = 0] of row.samples)
      sum.samples[`${stack}/${span}`] = (sum.samples[`${stack}/${span}`] ?? 0n) + value;
  }
  return sums;
}

function summed(columns: ProfileColumns): ReturnType<typeof model> {
  const rows = sketchRows(columns);
  return Object.fromEntries(
    rows.map(({ labels, timeMs, timeRestNanos, samples }) => [
      labels["pod"]!,
      {
        time: timeMs * 10 + (timeRestNanos ?? 0),
        samples: Object.fromEntries(samples.map(([stack, value, span = 0]) => [`${stack}/${span}`, value])),
      },
    ]),
  );
}

describe("sumRows", () => {
  it("returns one row per series without the label, with exact sums", () => {
    fc.assert(
      fc.property(anyParts, (parts) => {
        const columns = sumRows(parts.map(columnsOf), SESSION);
        // Encode and decode the result to validate it, since the decoder throws on inconsistent
        // columns.
        decodeProfileColumns(encodeProfileColumns(columns));
        expect(columns.rows.count).toBe(Object.keys(model([vocabulary, ...parts.flat()])).length);
        expect(summed(columns)).toEqual(model([vocabulary, ...parts.flat()]));
      }),
    );
  });

  it("sets totals to the sums of the samples, and removes the label", () => {
    fc.assert(
      fc.property(anyParts, (parts) => {
        const columns = sumRows(parts.map(columnsOf), SESSION);
        for (const [row, { labels, samples }] of sketchRows(columns).entries()) {
          expect(Object.keys(labels)).toEqual(["pod"]);
          expect(exactToBigInt(columns.rows.total, row)).toBe(
            samples.reduce((sum, [, value]) => sum + value, 0n),
          );
        }
      }),
    );
  });

  it("does not depend on the order of the parts, not even in the ids of rows", () => {
    fc.assert(
      fc.property(anyParts, (parts) => {
        const there = sumRows(parts.map(columnsOf), SESSION);
        const back = sumRows(parts.toReversed().map(columnsOf), SESSION);
        const idsOf = ({ series, rows }: ProfileColumns): Set<string> => {
          const ids = Array.from({ length: rows.count }, (_, row) =>
            Buffer.from(rows.profileId.subarray(16 * row, 16 * row + 16)).toString("hex"),
          );
          return new Set(ids.map((id, row) => `${series[rows.series[row]!]!.fingerprint} ${id}`));
        };
        expect(summed(back)).toEqual(summed(there));
        expect(idsOf(back)).toEqual(idsOf(there));
      }),
    );
  });

  it("sums durations and keeps the largest period", () => {
    const part = (id: number, durationNanos: number, period: number): ProfileColumns => {
      const columns = buildProfileColumns([{ labels: { pod: "a" }, timeMs: 1, id, samples: [["f", 1n]] }]);
      const rows = {
        ...columns.rows,
        durationNanos: Float64Array.of(durationNanos),
        period: Float64Array.of(period),
      };
      return { ...columns, rows };
    };
    const { rows } = sumRows([part(1, 10, 5), part(2, 20, 7), part(3, 30, 6)], SESSION);
    expect({ duration: [...rows.durationNanos], period: [...rows.period] }).toEqual({
      duration: [60],
      period: [7],
    });
  });
});

describe("readColumnsHeader", () => {
  it("returns the same values as decoding the columns", () => {
    fc.assert(
      fc.property(fc.array(anyRow), fc.integer({ min: 0, max: 8 }), (rows, shift) => {
        const columns = buildProfileColumns(rows);
        const encoded = encodeProfileColumns(columns);
        const bytes = new Uint8Array(encoded.length + shift);
        bytes.set(encoded, shift);
        const header = readColumnsHeader(bytes.subarray(shift));
        expect(header.fingerprints).toEqual(columns.series.map(({ fingerprint }) => fingerprint));
        expect(header.timeMs).toBe(rows[0]?.timeMs);
        expect([...header.profileId]).toEqual([...columns.rows.profileId.subarray(0, 16)]);
      }),
    );
  });
});

describe("the sum of several instances' profiles", () => {
  it("still counts as that many profiles, whatever their sample labels", () => {
    const parts = [["a"], ["a", "b"], ["b", "c"]].map((jobs, id) =>
      buildProfileColumns(
        jobs.map((job) => ({ labels: { [SESSION]: String(id), job }, timeMs: id, id, samples: [["f", 1n]] })),
      ),
    );
    const { rows } = decodeProfileColumns(encodeProfileColumns(sumRows(parts, SESSION)));
    const counter = new ProfileCounter();
    const sets = new Set(Array.from(rows.series.keys(), (row) => counter.add(rows, row, 0)));
    expect(Array.from(sets, (set) => counter.profilesIn(set))).toEqual([3]);
    expect([...rows.summed!.rowProfiles].sort((a, b) => a - b)).toEqual([1, 2, 2]);
  });
});
