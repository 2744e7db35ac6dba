import { describe, expect, it } from "@jest/globals";

import { TermTable } from "./raft-log.ts";
import { wrongSeeds, type Chance } from "../test/model/seeded.ts";

/**
 * A naive reference model for `TermTable`. It stores the term of every index, starting at index
 * `first`.
 */
interface Plain {
  first: number;
  terms: number[];
}

describe("TermTable", () => {
  it("behaves like a list of all terms under random operations", () => {
    expect(
      wrongSeeds(3_000, (chance) => {
        const plain: Plain = { first: chance.between(0, 3), terms: [chance.between(0, 2)] };
        const table = new TermTable({ index: plain.first, term: plain.terms[0]! });
        for (let step = 0; step < 30; step++) {
          change(chance, table, plain);
          if (!isSame(chance, table, plain)) return false;
        }
        return true;
      }),
    ).toEqual([]);
  });

  it("grows with the number of terms, not with the number of entries", () => {
    const table = new TermTable({ index: 1, term: 1 });
    for (let count = 0; count < 100_000; count++) table.push(count < 50_000 ? 1 : 2);
    expect([table.lastIndex, table.at(50_001), table.at(50_002)]).toEqual([100_001, 1, 2]);
    expect(table.lastAtMost(1, 100_001)).toBe(50_001);
  });

  it.each([
    { name: "the given index, if its term is low enough", term: 3, from: 4, want: 4 },
    { name: "an index before all entries of later terms", term: 2, from: 7, want: 3 },
    { name: "never more than the last index", term: 9, from: 99, want: 7 },
    { name: "the index before the table, if all terms are later", term: 0, from: 7, want: 0 },
    { name: "an index before the table unchanged", term: 1, from: 0, want: 0 },
  ])("finds the last index up to a given one whose term is not later: $name", ({ term, from, want }) => {
    // Indexes 1 to 7 have the terms 1 1 2 3 3 5 5.
    const table = new TermTable({ index: 1, term: 1 });
    for (const pushed of [1, 2, 3, 3, 5, 5]) table.push(pushed);
    expect(table.lastAtMost(term, from)).toBe(want);
  });
});

function change(chance: Chance, table: TermTable, plain: Plain): void {
  const last = plain.first + plain.terms.length - 1;
  const what = chance.next();
  if (what < 0.75) {
    const term = plain.terms.at(-1)! + (chance.isTrue(0.3) ? chance.between(1, 2) : 0);
    table.push(term);
    plain.terms.push(term);
  } else if (what < 0.9) {
    const keepTo = chance.between(plain.first, last);
    table.truncateAfter(keepTo);
    plain.terms.splice(keepTo - plain.first + 1);
  } else {
    const first = chance.between(plain.first, last);
    table.compactTo(first);
    plain.terms.splice(0, first - plain.first);
    plain.first = first;
  }
}

function isSame(chance: Chance, table: TermTable, { first, terms }: Plain): boolean {
  const last = first + terms.length - 1;
  if (table.firstIndex !== first || table.lastIndex !== last) return false;
  for (let index = first - 1; index <= last + 1; index++) {
    if (table.at(index) !== terms[index - first]) return false;
  }
  const [term, from] = [chance.between(0, terms.at(-1)! + 1), chance.between(first, last + 2)];
  let want = Math.min(from, last);
  while (want >= first && terms[want - first]! > term) want--;
  return table.lastAtMost(term, from) === want;
}
