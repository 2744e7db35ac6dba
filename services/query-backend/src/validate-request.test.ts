import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { InvokeRequestSchema } from "@hearth/proto/hearth/query/v1";

import { leafRequestFromWire } from "./validate-request.ts";
import { queryOf } from "../test/support/leaf-requests.ts";

describe("leafRequestFromWire", () => {
  it.each([
    { name: "ends at the start of the last millisecond by default", wholeEndMs: false, want: 20 },
    {
      name: "includes the whole last millisecond if the range was split there",
      wholeEndMs: true,
      want: 20.5,
    },
  ])("$name", ({ wholeEndMs, want }) => {
    const request = create(InvokeRequestSchema, {
      tenants: ["acme"],
      startTimeMs: 10n,
      endTimeMs: 20n,
      wholeEndMs,
      queries: [{ query: { case: "labelNames", value: {} } }],
    });
    expect(leafRequestFromWire(request)).toMatchObject({ startMs: 10, endMs: want });
  });

  it.each([
    { query: { case: undefined }, want: "unknown query type" },
    { query: queryOf("timeSeries"), want: "step_ms must be at least 1" },
    { query: queryOf("heatmap"), want: "step_ms must be at least 1" },
    { query: queryOf("usage", { stepMs: NaN }), want: "step_ms must be positive" },
    { query: queryOf("aggregates", { stepMs: -1n }), want: "step_ms must not be negative" },
    { query: queryOf("tree", { view: 99 as never }), want: "unknown view" },
    { query: queryOf("lines", { selector: { traceIds: [new Uint8Array(8)] } }), want: "invalid trace id" },
    {
      query: queryOf("timeSeries", { stepMs: 1n, functions: Array<string>(31).fill("f") }),
      want: "too many functions",
    },
  ])("rejects a query for $query.case: $want", ({ query, want }) => {
    const request = create(InvokeRequestSchema, { tenants: ["acme"], queries: [{ query }] });
    expect(() => leafRequestFromWire(request)).toThrow(want);
  });
});
