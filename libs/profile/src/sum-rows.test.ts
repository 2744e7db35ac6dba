import { SlotTable } from "@hearth/symbols";
import { buildProfileColumns } from "@hearth/testing";
import { expect, it, jest } from "@jest/globals";

import { sumRows } from "./sum-rows.ts";

it("hashes samples apart that differ only in their trace ID, or summing would be quadratic", () => {
  const count = 200;
  const one = buildProfileColumns([{ labels: {}, timeMs: 1, id: 1, samples: [["f", 1n]] }]);
  const traceId = new Uint8Array(16 * count).map((_, at) => (at % 16 === 15 ? at >> 4 : 1));
  const samples = {
    count,
    stacktrace: new Uint32Array(count).fill(one.samples.stacktrace[0]!),
    value: { low: new Float64Array(count).fill(1), high: undefined },
    spanId: undefined,
    traceId,
  };
  const total = { low: Float64Array.of(count), high: undefined };
  const rows = { ...one.rows, firstSample: Uint32Array.of(0, count), total };
  const find = jest.spyOn(SlotTable.prototype, "find");

  expect(sumRows([{ ...one, rows, samples }], "session").samples.count).toBe(count);
  expect(new Set(find.mock.calls.map(([hash]) => hash)).size).toBeGreaterThan(count / 2);
});
