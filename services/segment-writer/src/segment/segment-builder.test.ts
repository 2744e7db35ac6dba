import { describe, expect, it } from "@jest/globals";

import { fairnessKeyOf, transferableDatasets } from "./segment-builder.ts";

describe("transferableDatasets", () => {
  const request = Uint8Array.from({ length: 40 }, (_, index) => index);

  it("copies batches that share the buffer of a request into a new one, aligned", () => {
    const datasets = [
      { tenant: "a", service: "x", batches: [request.subarray(1, 4), request.subarray(4, 12)] },
      { tenant: "b", service: "y", batches: [new Uint8Array(), request.subarray(20, 33)] },
    ];
    const { datasets: copies, buffers } = transferableDatasets(datasets);
    expect(copies).toEqual(datasets);
    const views = copies.flatMap(({ batches }) => batches);
    expect(views.map(({ byteOffset }) => byteOffset)).toEqual([0, 8, 16, 16]);
    expect(buffers).toHaveLength(1);
    expect(buffers[0]!.byteLength).toBe(32);
    expect(views.every(({ buffer }) => buffer === buffers[0])).toBe(true);
    expect(buffers[0]).not.toBe(request.buffer);
  });

  it("reuses the buffer of a batch that fills it, but copies the batch if it is repeated", () => {
    const whole = Uint8Array.of(1, 2, 3);
    const datasets = [{ tenant: "a", service: "x", batches: [whole, request.subarray(5, 9), whole] }];
    const { datasets: transferable, buffers } = transferableDatasets(datasets);
    expect(transferable).toEqual(datasets);
    const [moved, , copied] = transferable[0]!.batches;
    expect(moved!.buffer).toBe(whole.buffer);
    expect(copied!.buffer).not.toBe(whole.buffer);
    expect(buffers).toEqual([whole.buffer, copied!.buffer]);
  });
});

describe("fairnessKeyOf", () => {
  const sized = (tenant: string, ...sizes: readonly number[]) => ({
    tenant,
    service: "x",
    batches: sizes.map((size) => new Uint8Array(size)),
  });

  it.each([
    { rule: "the only tenant", datasets: [sized("a", 1)], fairnessKey: "segments of a" },
    {
      rule: "the tenant with most of the bytes, across all its services",
      datasets: [sized("b", 4), sized("a", 2, 1), sized("a", 2)],
      fairnessKey: "segments of a",
    },
    {
      rule: "nobody if no tenant has more than half",
      datasets: [sized("a", 1), sized("b", 1)],
      fairnessKey: "",
    },
  ])("returns $rule", ({ datasets, fairnessKey }) => {
    expect(fairnessKeyOf(datasets)).toBe(fairnessKey);
  });
});
