import { expect, it } from "@jest/globals";
import { SampleSums } from "./sample-sums.ts";

function added(sums: SampleSums, entry: number, value: number): SampleSums {
  sums.reserve(entry + 1);
  sums.addSums({ numbers: Uint32Array.of(entry), low: Float64Array.of(value), high: undefined });
  return sums;
}

it("keeps its sums when the table grows", () => {
  const { low } = added(added(new SampleSums(), 1, 5), 1000, 7).drain();
  expect([...low]).toEqual([5, 7]);
});

it("needs no new columns when a large table gains a few entries", () => {
  const sums = added(new SampleSums(), 100_000, 5);
  const { buffer } = sums.low;
  expect(added(sums, 100_100, 7).low.buffer === buffer).toBe(true);
});

it("passes its columns on to one later query, without the sums", () => {
  const first = added(SampleSums.reused(), 3, 5);
  first.drain();
  first.release();
  const [second, third] = [SampleSums.reused(), SampleSums.reused()];
  expect([second === first, third === first]).toEqual([true, false]);
  expect([...added(second, 3, 2).drain().low]).toEqual([2]);
});

it("passes nothing on while sums are left", () => {
  const first = added(SampleSums.reused(), 3, 5);
  first.release();
  expect(SampleSums.reused()).not.toBe(first);
});
