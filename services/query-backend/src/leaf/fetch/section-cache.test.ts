import { describe, expect, it } from "@jest/globals";

import { SectionCache } from "./section-cache.ts";

describe("SectionCache", () => {
  it.each([0, 0.5, 1000, 44_739_242.5])("accepts any budget, such as %d bytes", async (budgetBytes) => {
    const cache = new SectionCache(budgetBytes);
    const load = () => Promise.resolve({ value: "decoded", sizeBytes: 100, isBulk: true, level: 1 });
    await expect(cache.get("section", load, new AbortController().signal)).resolves.toBe("decoded");
    expect(cache.has("section")).toBe(budgetBytes >= 100);
  });
});
