import { describe, expect, it } from "@jest/globals";

import {
  decodeMembership,
  encodeMembership,
  isJoint,
  isLegalStep,
  isMember,
  isVoter,
  membersOf,
  type Membership,
  type MembershipTarget,
  type NodeId,
} from "./index.ts";
import { finalStep, firstStep, MembershipLog } from "./membership.ts";
import { wrongSeeds, type Chance } from "../test/model/seeded.ts";
import { alwaysShareANode } from "../test/model/slow-quorum.ts";

const NODES = ["a", "b", "c", "d", "e"];

describe("membership changes", () => {
  it("consist of legal steps, and quorums of consecutive configurations always overlap", () => {
    expect(
      wrongSeeds(5_000, (chance) => {
        let current: Membership = { voters: anyVoters(chance), outgoing: [], learners: [] };
        for (let change = 0; change < 3; change++) {
          for (const next of stepsTo(current, anyTarget(chance))) {
            if (!isLegalStep(current, next) || !alwaysShareANode(current, next)) return false;
            current = next;
          }
        }
        return true;
      }),
    ).toEqual([]);
  });

  it("end with the requested members", () => {
    expect(
      wrongSeeds(5_000, (chance) => {
        const target = anyTarget(chance);
        const end = stepsTo({ voters: anyVoters(chance), outgoing: [], learners: [] }, target).at(-1);
        const learners = target.learners.filter((node) => !target.voters.includes(node));
        return JSON.stringify(end) === JSON.stringify({ voters: target.voters, outgoing: [], learners });
      }),
    ).toEqual([]);
  });

  it("are rejected if quorums before and after a step might not overlap", () => {
    expect(
      wrongSeeds(5_000, (chance) => {
        const [current, next] = [anyMembership(chance), anyMembership(chance)];
        return !isLegalStep(current, next) || alwaysShareANode(current, next);
      }),
    ).toEqual([]);
  });

  it("are unchanged after encoding and decoding", () => {
    expect(
      wrongSeeds(5_000, (chance) => {
        const membership = anyMembership(chance);
        const decoded = decodeMembership(encodeMembership(membership));
        return JSON.stringify(decoded) === JSON.stringify(membership);
      }),
    ).toEqual([]);
  });

  it.each([
    { name: "only learners change", voters: ["a", "b"], learners: ["c"], want: [[]] },
    { name: "the voters change", voters: ["a", "c"], learners: [], want: [["a", "b"], []] },
    { name: "a voter becomes a learner", voters: ["a"], learners: ["b"], want: [["a", "b"], []] },
    { name: "nothing changes", voters: ["b", "a"], learners: [], want: [[]] },
  ])("are only joint if voters change: $name", ({ voters, learners, want }) => {
    const steps = stepsTo({ voters: ["a", "b"], outgoing: [], learners: [] }, { voters, learners });
    expect(steps.map(({ outgoing }) => outgoing)).toEqual(want);
  });

  it.each<{ name: string; current: Partial<Membership>; next: Partial<Membership> }>([
    { name: "without a voter", current: { voters: ["a"] }, next: { voters: [] } },
    { name: "if voters change without a joint step", current: { voters: ["a"] }, next: { voters: ["b"] } },
    {
      name: "if `outgoing` differs from the current voters",
      current: { voters: ["a"] },
      next: { voters: ["b"], outgoing: ["c"] },
    },
    {
      name: "from one joint configuration to another",
      current: { voters: ["a"], outgoing: ["b"] },
      next: { voters: ["c"], outgoing: ["a"] },
    },
    {
      name: "if a joint configuration ends with other voters",
      current: { voters: ["a"], outgoing: ["b"] },
      next: { voters: ["b"] },
    },
  ])("are illegal $name", ({ current, next }) => {
    const none = { voters: [], outgoing: [], learners: [] };
    expect(isLegalStep({ ...none, ...current }, { ...none, ...next })).toBe(false);
  });
});

describe("a configuration", () => {
  const joint: Membership = { voters: ["a", "d"], outgoing: ["a", "b"], learners: ["c"] };

  it("counts the voters of both halves as voters, and learners as members", () => {
    expect(NODES.filter((node) => isVoter(joint, node))).toEqual(["a", "b", "d"]);
    expect(NODES.filter((node) => isMember(joint, node))).toEqual(["a", "b", "c", "d"]);
    expect(membersOf(joint)).toEqual(["a", "b", "c", "d"]);
  });

  it.each([
    { name: "invalid JSON", text: "{" },
    { name: "null", text: "null" },
    { name: "a missing list", text: '{"voters":["a"],"outgoing":[]}' },
    { name: "a node that is not a string", text: '{"voters":[1],"outgoing":[],"learners":[]}' },
    { name: "a duplicate node", text: '{"voters":["a","a"],"outgoing":[],"learners":[]}' },
    { name: "unsorted nodes", text: '{"voters":["b","a"],"outgoing":[],"learners":[]}' },
  ])("cannot be decoded from $name", ({ text }) => {
    expect(decodeMembership(new TextEncoder().encode(text))).toBeUndefined();
  });

  it("cannot be decoded from invalid UTF-8", () => {
    expect(decodeMembership(Uint8Array.of(0xff, 0xfe))).toBeUndefined();
  });
});

describe("the configurations in a log", () => {
  const only = (node: NodeId): Membership => ({ voters: [node], outgoing: [], learners: [] });
  const [first, second, third] = [only("a"), only("b"), only("c")];

  it("apply from their own entry on, and are removed together with it", () => {
    const log = new MembershipLog(1, first);
    log.push(5, second);
    log.push(9, third);
    expect([1, 4, 5, 8, 9, 20].map((index) => log.at(index))).toEqual([
      first,
      first,
      second,
      second,
      third,
      third,
    ]);
    expect(log.truncateFrom(9)).toBe(true);
    expect(log.current).toBe(second);
    expect(log.truncateFrom(6)).toBe(false);
    expect(log.truncateFrom(2)).toBe(true);
    expect(log.current).toBe(first);
    expect(log.truncateFrom(1)).toBe(false);
  });

  it("are dropped by compaction, except for the one that applies at its index", () => {
    const log = new MembershipLog(1, first);
    log.push(5, second);
    log.push(9, third);
    log.compactTo(7);
    expect([7, 9].map((index) => log.at(index))).toEqual([second, third]);
    expect(log.currentIndex).toBe(9);
    log.reset(20, first);
    expect([log.current, log.currentIndex]).toEqual([first, 20]);
  });
});

/** Returns the configurations that a membership change from `current` to `target` goes through. */
function stepsTo(current: Membership, target: MembershipTarget): Membership[] {
  const first = firstStep(current, target);
  return isJoint(first) ? [first, finalStep(first)] : [first];
}

function anyTarget(chance: Chance): MembershipTarget {
  return { voters: anyVoters(chance), learners: chance.some(NODES) };
}

function anyMembership(chance: Chance): Membership {
  const outgoing = chance.isTrue(0.5) ? anyVoters(chance) : [];
  return { voters: anyVoters(chance), outgoing, learners: chance.some(NODES) };
}

function anyVoters(chance: Chance): NodeId[] {
  const first = chance.pick(NODES);
  return NODES.filter((node) => node === first || chance.isTrue(0.5));
}
