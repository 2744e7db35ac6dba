import { describe, expect, it } from "@jest/globals";
import type { Membership } from "@hearth/raft";

import { evaluateStates, type StateVerdict } from "./evaluate-states.ts";

interface Case {
  readonly name: string;
  /** The group's membership, which defaults to three voters. */
  readonly membership?: Partial<Membership>;
  /** The state digest reported by each node. */
  readonly digests: Readonly<Record<string, string>>;
  readonly want: StateVerdict;
}

const five = { voters: ["a", "b", "c", "d", "e"] };

describe("evaluateStates", () => {
  it.each<Case>([
    { name: "accepts equal digests", digests: { a: "1", b: "1", c: "1" }, want: { type: "equal" } },
    {
      name: "accepts a quorum of equal digests if one is missing",
      digests: { a: "1", c: "1" },
      want: { type: "equal" },
    },
    {
      name: "finds a node that differs from a quorum",
      digests: { a: "1", b: "2", c: "1" },
      want: { type: "diverged", digest: "1", nodes: ["b"] },
    },
    {
      name: "finds several nodes that differ from a quorum and from each other",
      membership: five,
      digests: { a: "3", b: "1", c: "2", d: "1", e: "1" },
      want: { type: "diverged", digest: "1", nodes: ["a", "c"] },
    },
    {
      name: "is undecided if only two of five voters agree",
      membership: five,
      digests: { a: "1", b: "1", c: "2" },
      want: { type: "undecided" },
    },
    { name: "is undecided if all differ", digests: { a: "1", b: "2", c: "3" }, want: { type: "undecided" } },
    {
      name: "is undecided if two of three voters respond and differ",
      digests: { a: "1", b: "2" },
      want: { type: "undecided" },
    },
    {
      name: "is undecided if both of two voters differ",
      membership: { voters: ["a", "b"] },
      digests: { a: "1", b: "2" },
      want: { type: "undecided" },
    },
    {
      name: "cannot decide if only one of three voters has the checkpoint",
      digests: { a: "1" },
      want: { type: "unknown" },
    },
    {
      name: "cannot decide if only learners and one voter have the checkpoint",
      membership: { learners: ["x", "y"] },
      digests: { a: "1", x: "1", y: "2" },
      want: { type: "unknown" },
    },
    {
      name: "finds a learner that differs",
      membership: { learners: ["x"] },
      digests: { a: "1", b: "1", x: "2" },
      want: { type: "diverged", digest: "1", nodes: ["x"] },
    },
    {
      name: "is undecided if only the new half of a joint configuration agrees",
      membership: { voters: ["a", "b", "d"], outgoing: ["a", "c", "e"] },
      digests: { a: "1", b: "1", c: "2", d: "1" },
      want: { type: "undecided" },
    },
    {
      name: "finds a node that differs from both halves of a joint configuration",
      membership: { voters: ["a", "b", "d"], outgoing: ["a", "b", "c"] },
      digests: { a: "1", b: "1", c: "2", d: "1" },
      want: { type: "diverged", digest: "1", nodes: ["c"] },
    },
  ])("$name", ({ membership, digests, want }) => {
    const all = { voters: ["a", "b", "c"], outgoing: [], learners: [], ...membership };
    expect(evaluateStates(all, new Map(Object.entries(digests)))).toEqual(want);
  });
});
