import { InvariantError } from "@hearth/errors";
import { exactColumnFromBigInts } from "@hearth/columns";
import { describe, expect, it } from "@jest/globals";
import { type ProfileColumns, ProfileMerger } from "@hearth/profile";
import { buildProfileColumns, type RowSketch } from "@hearth/testing";
import { MergeVerifier } from "./merge-verifier.ts";

const row = (pod: string, id: number, value: bigint): RowSketch => ({
  labels: { service_name: "shop", pod },
  timeMs: 1_700_000_000_000,
  id,
  samples: [
    ["main", value],
    ["main;work", 1n],
  ],
});
const rows = [row("a", 1, 5n), row("a", 2, 2n ** 60n), row("b", 1, 7n), row("a", 1, 5n)];

/** Merges the test rows, lets `tamper` modify the result, and then has the ledger verify it. */
function balance(tamper: (merged: ProfileColumns) => ProfileColumns, droppedRows = 1): void {
  const merger = new ProfileMerger();
  const verifier = new MergeVerifier();
  for (const each of rows) {
    const columns = buildProfileColumns([each]);
    verifier.add(columns, merger.add(columns), 0);
  }
  verifier.check(tamper(merger.build()), droppedRows);
}

describe("MergeVerifier", () => {
  it("accepts a correct merge", () => {
    expect(() => balance((merged) => merged)).not.toThrow();
  });

  it.each<{ name: string; tamper: (merged: ProfileColumns) => ProfileColumns; droppedRows?: number }>([
    { name: "an uncounted duplicate", tamper: (merged) => merged, droppedRows: 0 },
    {
      name: "a row in the wrong series",
      tamper: (merged) => ({ ...merged, rows: { ...merged.rows, series: Uint32Array.of(0, 1, 1) } }),
    },
    {
      name: "a changed label",
      tamper: (merged) => ({
        ...merged,
        series: merged.series.map((series) => ({ ...series, labels: series.labels.slice(1) })),
      }),
    },
    {
      name: "a total that differs in its last bit",
      tamper: (merged) => ({
        ...merged,
        rows: { ...merged.rows, total: exactColumnFromBigInts([6n, 2n ** 60n, 8n]) },
      }),
    },
    {
      name: "a sample in the wrong row",
      tamper: (merged) => ({ ...merged, rows: { ...merged.rows, firstSample: Uint32Array.of(0, 2, 5, 6) } }),
    },
    { name: "a lost row", tamper: (merged) => withoutLastRow(merged) },
    { name: "a lost row that is counted as a duplicate", tamper: withoutLastRow, droppedRows: 2 },
  ])("rejects $name", ({ tamper, droppedRows }) => {
    expect(() => balance(tamper, droppedRows)).toThrow(InvariantError);
  });
});

/**
 * Sums the test rows per minute and lets `tamper` modify the sums. Then asks the ledger to verify
 * the modified result.
 */
function balanceSums(tamper: (summed: ProfileColumns) => ProfileColumns): void {
  const merger = new ProfileMerger();
  const verifier = new MergeVerifier();
  const columns = buildProfileColumns(rows.slice(0, 3));
  verifier.add(columns, merger.add(columns), 0);
  const sum: RowSketch = {
    ...rows[0]!,
    samples: [
      ["main", 2n ** 60n + 5n],
      ["main;work", 2n],
    ],
  };
  verifier.checkSums(tamper(buildProfileColumns([sum, rows[2]!])));
}

describe("MergeVerifier of sums", () => {
  it("accepts correct sums", () => {
    expect(() => balanceSums((summed) => summed)).not.toThrow();
  });

  it.each<{ name: string; tamper: (summed: ProfileColumns) => ProfileColumns }>([
    {
      name: "a total that differs in its last bit",
      tamper: (summed) => ({
        ...summed,
        rows: { ...summed.rows, total: exactColumnFromBigInts([2n ** 60n + 6n, 8n]) },
      }),
    },
    {
      name: "a row in the wrong series",
      tamper: (summed) => ({ ...summed, rows: { ...summed.rows, series: Uint32Array.of(0, 0) } }),
    },
    { name: "a lost row", tamper: withoutLastRow },
    { name: "invented rows", tamper: (summed) => repeated(summed, "rows") },
    { name: "invented samples", tamper: (summed) => repeated(summed, "samples") },
  ])("rejects $name", ({ tamper }) => {
    expect(() => balanceSums(tamper)).toThrow(InvariantError);
  });
});

/**
 * Appends either two extra rows or one extra sample. The added values are 0, so the counts change
 * but the sums do not.
 */
function repeated({ rows: all, samples, ...rest }: ProfileColumns, what: "rows" | "samples"): ProfileColumns {
  const more = what === "rows" ? 2 : 0;
  const total = exactColumnFromBigInts([2n ** 60n + 5n + 2n, 8n, ...Array<bigint>(more).fill(0n)]);
  const series = Uint32Array.of(0, 1, ...Array<number>(more).fill(1));
  if (more > 0) {
    const firstSample = Uint32Array.of(0, 2, 4, 4, 4);
    return { ...rest, samples, rows: { ...all, count: 4, series, total, firstSample } };
  }
  const value = exactColumnFromBigInts([2n ** 60n + 5n, 2n, 7n, 1n, 0n]);
  const stacktrace = Uint32Array.of(...samples.stacktrace, samples.stacktrace[3]!);
  const firstSample = Uint32Array.of(0, 2, 5);
  return { ...rest, rows: { ...all, firstSample }, samples: { ...samples, count: 5, stacktrace, value } };
}

function withoutLastRow({ rows: all, ...rest }: ProfileColumns): ProfileColumns {
  const count = all.count - 1;
  return { ...rest, rows: { ...all, count } };
}
