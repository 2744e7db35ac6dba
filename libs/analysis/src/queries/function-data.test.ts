import { StringInterner } from "@hearth/symbols";
import { encodeTree } from "@hearth/tree";
import { expect, it } from "@jest/globals";

import { encodeTotals, type FunctionTotals } from "../index.ts";
import { decodeReduced } from "./function-data.ts";

/** Returns what a backend reports for a profile of one function. */
function reportsOf(name: string, value: number): { totals: Uint8Array[]; graph: Uint8Array[] } {
  const totals: FunctionTotals = {
    total: value,
    matched: 0,
    libraries: [],
    functions: [{ name, owner: "own", self: value, total: value }],
    calls: [{ caller: name, callee: "", owner: "own", value }],
  };
  const strings = new StringInterner();
  const nodes = { parent: Uint32Array.of(0, 0), name: Uint32Array.of(0, strings.internString(name)) };
  const self = { low: Float64Array.of(0, value), high: undefined };
  return {
    totals: [encodeTotals([["", totals]])],
    graph: [encodeTree({ ...nodes, names: strings.view(), self })],
  };
}

it("joins the major versions of a Go module in the lists and graphs of a large comparison", () => {
  const sides = [reportsOf("a.io/shop/v4.Buy", 3), reportsOf("a.io/shop/v5.Buy", 5)];
  const { totals, graph } = decodeReduced(
    {
      overview: { rules: {}, totals: [3, 5] },
      totals: sides.map((side) => side.totals),
      graphs: { graph: sides.map((side) => side.graph) },
    },
    {},
  );
  expect(totals[0]).toMatchObject({
    functions: [{ name: "a.io/shop/v5.Buy", total: 3 }],
    calls: [{ caller: "a.io/shop/v5.Buy", value: 3 }],
  });
  expect(graph).toMatchObject({ names: ["total", "other", "a.io/shop/v5.Buy"], self: [0, 3], selfB: [0, 5] });
});
