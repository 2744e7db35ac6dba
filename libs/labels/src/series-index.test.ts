import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { buildSeriesIndex, labelNames, labelsOf, labelValues, selectSeries } from "./series-index.ts";

const anyLabels = fc
  .dictionary(fc.constantFrom("pod", "env", "zone", "__proto__"), fc.constantFrom("a", "b", "ü"))
  .map((labels) => Object.entries(labels).map(([name, value]) => ({ name, value })));
const anySeries = fc
  .array(anyLabels)
  .map((sets) => sets.map((labels, i) => ({ labels, fingerprint: BigInt(i) })));
const anyMatchers = fc.array(
  fc.record({ name: fc.constantFrom("pod", "env", "none"), accepted: fc.subarray(["", "a", "b", "ü"]) }),
  { maxLength: 3 },
);

const valueOf = (labels: readonly { name: string; value: string }[], name: string): string =>
  labels.find((label) => label.name === name)?.value ?? "";

describe("series index", () => {
  it("selects the same series as a scan of their labels; a missing label has an empty value", () => {
    fc.assert(
      fc.property(anySeries, anyMatchers, (series, wanted) => {
        const index = buildSeriesIndex(series);
        const matchers = wanted.map(({ name, accepted }) => ({
          name,
          matches: (value: string) => accepted.includes(value),
        }));
        const model = [...series.keys()].filter((i) =>
          wanted.every(({ name, accepted }) => accepted.includes(valueOf(series[i]!.labels, name))),
        );
        expect([...selectSeries(index, matchers)]).toEqual(model);
      }),
    );
  });

  it("returns labels, names, values and label sets of the given series only", () => {
    fc.assert(
      fc.property(anySeries, fc.array(fc.nat(20)), (series, numbers) => {
        const index = buildSeriesIndex(series);
        const selected = [...new Set(numbers)].filter((i) => i < series.length).sort((a, b) => a - b);
        const some = Uint32Array.from(selected);
        const labels = selected.map((i) => series[i]!.labels);
        const names = new Set(labels.flat().map(({ name }) => name));
        expect(selected.map((i) => new Set(labelsOf(index, i)))).toEqual(labels.map((set) => new Set(set)));
        expect(new Set(labelNames(index, some))).toEqual(names);
        expect(new Set(labelValues(index, "pod", some))).toEqual(
          new Set(labels.map((set) => valueOf(set, "pod")).filter((value) => value !== "")),
        );
      }),
    );
  });

  it("matches a label with more values than a call may have arguments", () => {
    const values = Array.from({ length: 300_000 }, (_, i) => String(i));
    const column = { name: "pod", values, valueOf: Uint32Array.of(1, values.length) };
    const index = { count: 2, columns: [column], fingerprints: new BigUint64Array(2) };
    expect([...selectSeries(index, [{ name: "pod", matches: (value) => value !== "0" }])]).toEqual([1]);
  });
});
