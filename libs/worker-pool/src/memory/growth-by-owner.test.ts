import { expect, it } from "@jest/globals";
import { GrowthByOwner } from "./growth-by-owner.ts";

const MIB = 2 ** 20;

// In the turn `a+10`, the owner `a` makes the thread grow by 10 MiB.
it.each([
  { rule: "adds up an owner's turns", turns: "a+10 b+1 a+20 b+1", wantMib: 30 },
  { rule: "adds up turns that follow each other", turns: "a+10 a+20", wantMib: 30 },
  { rule: "charges nobody for the turns of others", turns: "a+1 b+50 a+0 b+50", wantMib: 1 },
  { rule: "divides a collection in proportion", turns: "a+10 b+30 b-20", wantMib: 5 },
  { rule: "keeps no credit from a collection", turns: "a+10 a-50 b-5 a+7", wantMib: 7 },
])("$rule", ({ turns, wantMib }) => {
  const growth = new GrowthByOwner();
  let sizeBytes = 100 * MIB;
  for (const turn of turns.split(" ")) {
    growth.beginTurn(turn[0]!, sizeBytes);
    sizeBytes += Number(turn.slice(1)) * MIB;
  }
  expect(growth.beginTurn("a", sizeBytes)).toBe(wantMib * MIB);
});
