import { MemoryLimitError } from "@hearth/errors";
import { afterEach, expect, it } from "@jest/globals";
import { processMemory } from "./process-memory.ts";
import { expectRoomFor, shareMemoryLimit } from "./room.ts";

const MIB = 2 ** 20;

afterEach(() => shareMemoryLimit(Infinity));

function askForRoom(limitMib: number, usedMib: number, sizeMib: number): () => void {
  shareMemoryLimit(limitMib * MIB);
  return () => expectRoomFor(sizeMib * MIB, { ...processMemory, usedBytes: () => usedMib * MIB });
}

it.each([
  { rule: "a large step that fits", limitMib: 1000, usedMib: 800, sizeMib: 130 },
  { rule: "a small step at any time", limitMib: 1000, usedMib: 990, sizeMib: 4 },
  { rule: "any step without a limit", limitMib: Infinity, usedMib: 990, sizeMib: 4000 },
])("allows $rule", ({ limitMib, usedMib, sizeMib }) => {
  expect(askForRoom(limitMib, usedMib, sizeMib)).not.toThrow();
});

it("refuses a large step that does not fit", () => {
  expect(askForRoom(1000, 800, 150)).toThrow(MemoryLimitError);
});
