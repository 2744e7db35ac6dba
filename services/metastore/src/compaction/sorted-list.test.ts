import { describe, expect, it } from "@jest/globals";
import { SortedList } from "./sorted-list.ts";

const ascending = (a: number, b: number): number => a - b;

describe("a sorted list", () => {
  it.each([9, 900])("stays sorted when %i items are added, deleted and taken", (count) => {
    const items = Array.from({ length: count }, (_, n) => (n * 7) % count);
    const list = new SortedList(ascending);
    list.add(items.filter((item) => item % 2 === 0));
    list.add(items.filter((item) => item % 2 === 1));
    list.delete([-1, ...items.filter((item) => item % 3 === 0)]);
    const kept = items.filter((item) => item % 3 !== 0).sort(ascending);
    expect(list.takeLast((item) => item > 4)).toEqual(kept.slice(3));
    expect(list.items).toEqual([1, 2, 4]);
  });
});
