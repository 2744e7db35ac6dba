import { describe, expect, it } from "@jest/globals";
import { CheckedGroup } from "../../test/check/support/checked-group.ts";
import type { Membership } from "@hearth/raft";
import { evaluateStates, type StateVerdict, commandVersion } from "./member-check.ts";

describe("a leader", () => {
  it("compares each checkpoint once, after giving the others time to reach it", async () => {
    const group = new CheckedGroup();
    await group.look();
    group.asked = [];
    group.reach(10);
    await group.look();
    expect(group.asked).toEqual([]);
    await group.look();
    expect(group.asked).toEqual(["b/0 10", "c/0 10"]);
    await group.look();
    expect(group.asked).toHaveLength(2);
    expect(group.reports).toEqual([
      {
        index: 10,
        verdict: { type: "equal" },
        digests: new Map([
          ["a/0", "same"],
          ["b/0", "same"],
          ["c/0", "same"],
        ]),
      },
    ]);
  });

  it("compares the latest of several checkpoints", async () => {
    const group = new CheckedGroup();
    group.reach(10);
    group.reach(20);
    await group.look();
    group.reach(30);
    await group.look();
    await group.look();
    expect(group.reports.map(({ index }) => index)).toEqual([20, 30]);
  });

  it("stops a follower that differs from a quorum, and no other node", async () => {
    const group = new CheckedGroup();
    await group.compare(10, { "b/0": "wrong" });
    expect(group.ended).toEqual(["b/0"]);
    expect(group.node("b/0").problem).toBe(
      "index=10 digest=wrong quorum_digest=same: empty this node's folders and restart it, and it will join as a new member",
    );
  });

  it("stops itself if it is the one that differs", async () => {
    const group = new CheckedGroup();
    await group.compare(10, { "a/0": "wrong" });
    expect(group.ended).toEqual(["a/0"]);
    expect(group.leader.role).toBe("corrupt");
    await group.compare(20);
    expect(group.reports).toHaveLength(1);
  });

  it("stops a learner that differs", async () => {
    const group = new CheckedGroup();
    group.membership = { ...group.membership, learners: ["x/0"] };
    await group.compare(10, { "x/0": "wrong" });
    expect(group.ended).toEqual(["x/0"]);
  });

  it("stops no node if no digest has a quorum, but reports it", async () => {
    const group = new CheckedGroup();
    group.node("c/0").isSilent = true;
    await group.compare(10, { "b/0": "other" });
    expect(group.ended).toEqual([]);
    expect(group.reports).toMatchObject([{ index: 10, verdict: { type: "undecided" } }]);
  });

  it.each([
    { name: "do not respond", change: (group: CheckedGroup) => (group.node("c/0").isSilent = true) },
    { name: "lack the checkpoint", change: (group: CheckedGroup) => (group.node("c/0").checkpoints = []) },
    { name: "have another version", change: (group: CheckedGroup) => (group.node("c/0").stateVersion = 2) },
  ])("ignores nodes that $name", async ({ change }) => {
    const group = new CheckedGroup();
    group.reach(10, { "c/0": "other" });
    change(group);
    await group.look();
    await group.look();
    expect(group.ended).toEqual([]);
    expect(group.reports).toMatchObject([{ verdict: { type: "equal" } }]);
  });

  it("stops a node at the next checkpoint if it was not reached before", async () => {
    const group = new CheckedGroup();
    group.node("b/0").isSilent = true;
    await group.compare(10, { "b/0": "wrong" });
    group.node("b/0").isSilent = false;
    await group.compare(20, { "b/0": "wrong still" });
    expect(group.ended).toEqual(["b/0"]);
  });
});

describe("a node that does not lead or has no peers", () => {
  it.each([
    { name: "as a follower", change: (group: CheckedGroup) => (group.leader.role = "follower") },
    {
      name: "without peers",
      change: (group: CheckedGroup) => (group.membership = { voters: ["a/0"], outgoing: [], learners: [] }),
    },
  ])("sends no requests: $name", async ({ change }) => {
    const group = new CheckedGroup();
    change(group);
    await group.compare(10, { "b/0": "wrong" });
    expect(group.asked).toEqual([]);
    expect(group.reports).toEqual([]);
  });
});

describe("a leader that can write versions 1 and 2", () => {
  it("writes version 2 once all members have confirmed that they can apply it", async () => {
    const group = new CheckedGroup(2);
    expect(group.check.commandVersion).toBe(1);
    await group.look();
    expect(group.check.commandVersion).toBe(2);
  });

  it.each([
    { name: "does not respond", change: (group: CheckedGroup) => (group.node("c/0").isSilent = true) },
    { name: "is older", change: (group: CheckedGroup) => (group.node("c/0").stateVersion = 1) },
    {
      name: "is an older learner",
      change: (group: CheckedGroup) => {
        group.membership = { ...group.membership, learners: ["x/0"] };
        group.node("x/0").stateVersion = 1;
      },
    },
    {
      name: "from the old half of a joint configuration is older",
      change: (group: CheckedGroup) => {
        group.membership = { ...group.membership, outgoing: ["a/0", "x/0"] };
        group.node("x/0").stateVersion = 1;
      },
    },
  ])("does not write version 2 while a member $name", async ({ change }) => {
    const group = new CheckedGroup(2);
    change(group);
    await group.look();
    expect(group.check.commandVersion).toBe(1);
    for (const node of group.nodes.values()) Object.assign(node, { isSilent: false, stateVersion: 2 });
    await group.look();
    expect(group.check.commandVersion).toBe(2);
  });

  it("asks all members until none of them is older", async () => {
    const group = new CheckedGroup(2);
    group.node("b/0").stateVersion = 1;
    await group.look();
    group.node("b/0").stateVersion = 2;
    for (let looks = 0; looks < 3; looks++) await group.look();
    expect(group.asked).toEqual(["b/0 0", "c/0 0", "b/0 0", "c/0 0"]);
  });

  it("notices a downgrade while another member is still older", async () => {
    const group = new CheckedGroup(2);
    group.node("b/0").stateVersion = 1;
    await group.look();
    group.node("b/0").stateVersion = 2;
    group.node("c/0").stateVersion = 1;
    await group.look();
    expect(group.check.commandVersion).toBe(1);
  });

  it("returns to version 1 when a new member with an unknown version joins", async () => {
    const group = new CheckedGroup(2);
    await group.look();
    group.membership = { ...group.membership, learners: ["x/0"] };
    expect(group.check.commandVersion).toBe(1);
  });

  it("also learns versions from the comparison of checkpoints", async () => {
    const group = new CheckedGroup(2);
    await group.look();
    group.node("b/0").stateVersion = 1;
    await group.compare(10);
    expect(group.check.commandVersion).toBe(1);
  });

  it("forgets the members' versions when it no longer leads", async () => {
    const group = new CheckedGroup(2);
    await group.look();
    group.leader.role = "follower";
    await group.look();
    group.leader.role = "leader";
    expect(group.check.commandVersion).toBe(1);
  });

  it("writes version 2 if it has no peers", () => {
    const group = new CheckedGroup(2);
    group.membership = { voters: ["a/0"], outgoing: [], learners: [] };
    expect(group.check.commandVersion).toBe(2);
  });
});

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

describe("the version in which a leader writes commands", () => {
  it.each<{ name: string; own?: [number, number]; others: (number | undefined)[]; want: number }>([
    { name: "its newest if it has no peers", others: [], want: 3 },
    { name: "its newest if all members know it", others: [3, 3], want: 3 },
    { name: "its newest if the others have newer ones", others: [4, 5], want: 3 },
    { name: "that of the oldest member", others: [3, 2], want: 2 },
    { name: "its oldest if a member's version is unknown", others: [3, undefined], want: 1 },
    { name: "its oldest if a member is too old", own: [2, 3], others: [3, 1], want: 2 },
    { name: "the only one that it can write", own: [1, 1], others: [undefined, 1, 2], want: 1 },
  ])("is $name", ({ own = [1, 3], others, want }) => {
    const [oldest, newest] = own;
    expect(commandVersion({ oldest, newest }, others)).toBe(want);
  });
});
