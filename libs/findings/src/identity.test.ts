import type { Aggregate } from "@hearth/analysis";
import { describe, expect, it } from "@jest/globals";

import { compareProfiles } from "./index.ts";
import { findLastingChange } from "./regressions/lasting-change.ts";
import { AggregateBuilder, type Frame } from "../test/aggregate-builder.ts";

type Samples = readonly (readonly [stack: readonly Frame[], value: number])[];

const OPTIONS = { profileTypeId: "process_cpu:cpu:nanoseconds:cpu:nanoseconds" };
const MAIN: Frame = ["main.main", "/app/main.go", 5];

function sidesOf(older: Samples, newer: Samples) {
  const builder = new AggregateBuilder();
  const aggregatesOf = (samples: Samples, firstBucket: number): Aggregate[] =>
    [0, 1, 2, 3].map((i) =>
      builder.aggregate(samples, { startMs: (firstBucket + i) * 300_000, sampleValue: 1 }),
    );
  return { a: aggregatesOf(older, 0), b: aggregatesOf(newer, 4), tree: builder.tree };
}

function compare(older: Samples, newer: Samples) {
  const { a, b, tree } = sidesOf(older, newer);
  const coverage = { profileCount: 4, coveredMs: 1_200_000 };
  return compareProfiles(
    { tree, a: { aggregates: a, ...coverage }, b: { aggregates: b, ...coverage }, isGauge: false },
    OPTIONS,
  );
}

/** Four handlers of a package. The first one has the given cost. */
function handlers(path: string, cost = 1000): Samples {
  return ["List", "Get", "Put", "Drop"].map((name, i) => [
    [MAIN, [`${path}.${name}`, "/app/api/api.go", 10 * i + 10]],
    i === 0 ? cost : 1000,
  ]);
}

describe("a new major version of a Go module", () => {
  it.each([
    ["github.com/acme/shop/v4/api", "github.com/acme/shop/v5/api"],
    ["github.com/acme/shop/api", "github.com/acme/shop/v2/api"],
    ["github.com/acme/shop/v10", "github.com/acme/shop/v9"],
    ["gopkg.in/shop%2ev1", "gopkg.in/shop%2ev2"],
    ["gopkg.in/acme/shop.v2/api", "gopkg.in/acme/shop.v3/api"],
  ])("keeps the functions of %s, under their names in %s", (older, newer) => {
    expect(compare(handlers(older), handlers(newer)).finding?.verdict).toBe("unchanged");
    expect(compare(handlers(older), handlers(newer, 3000)).finding).toMatchObject({
      verdict: "slower",
      causes: [{ functionName: `${newer}.List`, line: 10 }],
    });
  });

  it("is recognized without a version label", () => {
    const { a, b, tree } = sidesOf(handlers("a.io/shop/v2"), handlers("a.io/shop/v3", 3000));
    const change = findLastingChange({ tree, aggregates: [...a, ...b] }, { ...OPTIONS, isGauge: false });
    expect(change?.finding.causes).toMatchObject([{ functionName: "a.io/shop/v3.List" }]);
  });

  it("is not confused with versions of an API that run side by side", () => {
    const newest = handlers("a.io/shop/api/v3", 4000);
    const { finding } = compare(
      [...handlers("a.io/shop/api/v2"), ...newest],
      [...handlers("a.io/shop/api/v2", 3900), ...newest],
    );
    expect(finding?.causes).toMatchObject([{ functionName: "a.io/shop/api/v2.List" }]);
  });
});

it.each([514, 8])("names a line with its own file, beside inlined code on line %i", (line) => {
  const inlined: Frame[] = [MAIN, ["main.matches", "regexp/exec.go", line], ["regexp.run", "", 0]];
  const added: Frame[] = [MAIN, ["main.matches", "shop/promo.go", 8], ["regexp.MustCompile", "", 0]];
  const older: Samples = [...handlers("a.io/shop"), [inlined, 200]];
  expect(compare(older, [...older, [added, 2000]]).finding?.causes).toMatchObject([
    { functionName: "main.matches", file: "shop/promo.go", line: 8 },
  ]);
});
