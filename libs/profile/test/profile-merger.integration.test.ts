import { describe, expect, it } from "@jest/globals";
import { Arena, exactToBigInt, heap } from "@hearth/columns";
import { buildProfileColumns, sketchRows, stackOf, type RowSketch } from "@hearth/testing";
import fc from "fast-check";
import {
  decodeProfileColumns,
  decodeProfileRows,
  encodeProfileColumns,
  rowsOfBatch,
} from "../src/encode-profile-columns.ts";
import { joinRows, joinSamples } from "../src/row-merger.ts";
import { ProfileMerger } from "../src/profile-merger.ts";

const podOf = (row: RowSketch): string => row.labels["pod"] ?? "";
const timeOf = (row: RowSketch): number => row.timeMs * 10 + (row.timeRestNanos ?? 0);
const identity = (row: RowSketch): string => `${podOf(row)}/${timeOf(row)}/${row.id}`;

/**
 * Computes the expected result of a merge by removing duplicate rows, sorting the remaining rows,
 * and sorting each row's samples by stack trace.
 */
function model(rows: readonly RowSketch[]): RowSketch[] {
  const distinct = rows.filter(
    (row, index) => rows.findIndex((other) => identity(other) === identity(row)) === index,
  );
  return normalized(distinct).sort((a, b) =>
    podOf(a) === podOf(b) ? timeOf(a) - timeOf(b) || a.id - b.id : podOf(a) < podOf(b) ? -1 : 1,
  );
}

const normalized = (rows: readonly RowSketch[]): RowSketch[] =>
  rows.map((row) => ({ ...row, samples: row.samples.toSorted(([a], [b]) => (a < b ? -1 : 1)) }));

const anyRow: fc.Arbitrary<RowSketch> = fc.record({
  labels: fc.record({ pod: fc.constantFrom("a", "b", "ü") }),
  timeRestNanos: fc.integer({ min: 0, max: 1 }),
  timeMs: fc.integer({ min: 1_700_000_000_000, max: 1_700_000_000_003 }),
  id: fc.integer({ min: 0, max: 3 }),
  samples: fc.uniqueArray(
    fc.tuple(fc.constantFrom("f", "f;g", "f;h+g", "日本", "f;0x7f"), fc.bigInt({ min: 1n, max: 2n ** 60n })),
    {
      selector: ([stack]) => stack,
    },
  ),
});

const anyParts = fc.array(fc.array(anyRow, { maxLength: 4 }), { maxLength: 4 });

describe("joined batches", () => {
  it("have the rows of a merge, and samples that point into the symbols of their own batch", () => {
    fc.assert(
      fc.property(anyParts, (parts) => {
        const batches = parts.map((rows) => buildProfileColumns(rows));
        const stacks = batches.flatMap(({ symbols }) =>
          Array.from(symbols.stacktraces.parent, (_, i) => stackOf(symbols, i)),
        );
        const { series, rows } = joinRows(
          batches.map((batch) => decodeProfileRows(rowsOfBatch(encodeProfileColumns(batch)))),
        );
        const merged = ProfileMerger.merge(batches);
        expect({ series, rows }).toEqual({ series: merged.series, rows: merged.rows });
        const { stacktrace, value } = joinSamples(batches);
        const samples = Array.from(
          stacktrace,
          (number, i) => [stacks[number]!, exactToBigInt(value, i)] as const,
        );
        const joined = sketchRows(merged).map((row, i) => ({
          ...row,
          samples: samples.slice(rows.firstSample[i], rows.firstSample[i + 1]),
        }));
        expect(normalized(joined)).toEqual(model(parts.flat()));
      }),
    );
  });
});

describe("ProfileMerger", () => {
  it("does not need a part or the scratch memory once the part is added", () => {
    fc.assert(
      fc.property(anyParts, (parts) => {
        const scratch = new Arena();
        const merger = new ProfileMerger(heap, scratch);
        for (const rows of parts) {
          const bytes = encodeProfileColumns(buildProfileColumns(rows));
          merger.add(decodeProfileColumns(bytes));
          bytes.fill(0xff);
          scratch.reset();
        }
        expect(normalized(sketchRows(merger.build()))).toEqual(model(parts.flat()));
      }),
    );
  });

  it("keeps every distinct row once, in order and with its samples", () => {
    fc.assert(
      fc.property(fc.array(fc.array(anyRow, { maxLength: 5 }), { maxLength: 5 }), (batches) => {
        const merger = new ProfileMerger();
        for (const rows of batches) merger.add(buildProfileColumns(rows));
        const merged = merger.build();
        expect(normalized(sketchRows(merged))).toEqual(model(batches.flat()));
        expect(merger.droppedRows).toBe(batches.flat().length - merged.rows.count);
      }),
    );
  });

  it("sorts the samples of a row by stack trace", () => {
    fc.assert(
      fc.property(fc.array(anyRow, { minLength: 1 }), (rows) => {
        const merger = new ProfileMerger();
        for (const row of rows) merger.add(buildProfileColumns([row]));
        const { rows: merged, samples } = merger.build();
        for (let row = 0; row < merged.count; row++) {
          const own = [...samples.stacktrace.subarray(merged.firstSample[row], merged.firstSample[row + 1])];
          expect(own).toEqual(own.toSorted((a, b) => a - b));
        }
      }),
    );
  });
});

describe("encoded profile columns", () => {
  it("can be decoded at any alignment", () => {
    fc.assert(
      fc.property(fc.array(anyRow), fc.integer({ min: 0, max: 8 }), (rows, shift) => {
        const bytes = encodeProfileColumns(buildProfileColumns(rows));
        const shifted = Buffer.alloc(bytes.length + shift);
        shifted.set(bytes, shift);
        expect(sketchRows(decodeProfileColumns(shifted.subarray(shift)))).toEqual(rows);
      }),
    );
  });

  it("cause only DataLossErrors when they are truncated or changed", () => {
    const bytes = encodeProfileColumns(
      buildProfileColumns([
        {
          labels: { pod: "a" },
          timeMs: 1_700_000_000_000,
          id: 1,
          samples: [
            ["f", 1n],
            ["g", 2n],
          ],
        },
      ]),
    );
    fc.assert(
      fc.property(
        fc.nat(bytes.length - 1),
        fc.integer({ min: 1, max: 255 }),
        fc.nat(bytes.length - 1),
        (at, flip, length) => {
          const changed = bytes.slice();
          changed[at]! ^= flip;
          const outcomes = [changed, bytes.slice(0, length)].map((broken) =>
            attempt(() => sketchRows(decodeProfileColumns(broken))),
          );
          expect(outcomes).toEqual([
            expect.stringMatching(/^(read|DataLossError)$/),
            expect.stringMatching(/^(read|DataLossError)$/),
          ]);
        },
      ),
      { numRuns: 2000 },
    );
  });
});

function attempt(read: () => unknown): string {
  try {
    read();
    return "read";
  } catch (error) {
    return (error as Error).name;
  }
}

it("a merge keeps the time of the first profile in a row that was summed over time", () => {
  const part = buildProfileColumns([{ labels: {}, timeMs: 2000, id: 1, samples: [["f", 1n]] }]);
  const summed = { ...part, rows: { ...part.rows, firstTimeMs: Float64Array.of(1000) } };
  expect(ProfileMerger.merge([summed]).rows.firstTimeMs).toEqual(Float64Array.of(1000));
});
