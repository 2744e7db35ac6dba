import { describe, expect, it } from "@jest/globals";

import { Turns } from "./turns.ts";

/**
 * Runs a computation made up of 20 parts, each of which takes `partMs`.
 *
 * @returns the number of each part that was followed by a yield to the event loop.
 */
async function partsWithTurn(partMs: number): Promise<number[]> {
  let nowMs = 0;
  let turnCount = 0;
  const turns = new Turns({ monotonicMs: () => nowMs });
  const found: number[] = [];
  for (let part = 1; part <= 20; part++) {
    nowMs += partMs;
    const before = turnCount;
    const other = setImmediate(() => turnCount++);
    await turns.pass();
    clearImmediate(other);
    if (turnCount > before) found.push(part);
  }
  return found;
}

describe("Turns", () => {
  it.each([
    { partMs: 4, parts: [3, 6, 9, 12, 15, 18] },
    { partMs: 1, parts: [10, 20] },
    { partMs: 0, parts: [] },
  ])("yields after 10 ms: parts of $partMs ms", async ({ partMs, parts }) => {
    expect(await partsWithTurn(partMs)).toEqual(parts);
  });
});
