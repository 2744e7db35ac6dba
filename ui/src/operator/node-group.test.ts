import { describe, expect, it } from "@jest/globals";

import { changesFor, factsOf, membershipOf, warningsOf } from "./node-group.ts";
import type { GroupView } from "./page-data.ts";

type ListedNode = GroupView["nodes"][number];

const LEADER: ListedNode = {
  address: "in this process",
  serverId: "a:9099/0",
  state: "Leader",
  leaderId: "a:9099/0",
  term: 5,
  commitIndex: 101,
  appliedIndex: 102,
  lastIndex: 103,
  version: "0.1.0",
  revision: "abc",
  peers: [{ serverId: "a:9099/0", suffrage: "Voter" }],
  stats: [["last_snapshot_index", "77"]],
  suffrage: "Voter",
};
const FOLLOWER: ListedNode = { ...LEADER, serverId: "b:9099/0", state: "Follower" };
const GROUP: GroupView = { nodes: [LEADER, FOLLOWER], missing: [], silent: [], leader: LEADER, term: 5 };

function withNode(changes: Partial<ListedNode>): GroupView {
  return { ...GROUP, nodes: [LEADER, { ...FOLLOWER, ...changes }] };
}

describe("the page about the nodes", () => {
  it("names the leader, and has no warning for a healthy group", () => {
    expect(factsOf(GROUP)).toEqual(["Leader a:9099/0", "term 5", "2 of 2 nodes responded"]);
    expect(warningsOf(GROUP)).toEqual([]);
  });

  it.each([
    {
      name: "the nodes' terms differ",
      view: { ...withNode({ term: 6 }), term: undefined },
      want: "(a:9099/0 5, b:9099/0 6)",
    },
    {
      name: "members did not respond",
      view: { ...GROUP, missing: ["c:9099/0"] },
      want: "Members that did not respond: c:9099/0.",
    },
    { name: "there is no leader", view: { ...GROUP, leader: undefined }, want: "No node is the leader" },
  ])("warns if $name", ({ view, want }) => {
    expect(warningsOf(view)).toEqual([expect.stringContaining(want)]);
  });

  it.each([
    { suffrage: "Voter", membership: "voter", changes: ["promote", "remove"], ofLeader: ["demote"] },
    { suffrage: "Nonvoter", membership: "learner", changes: ["remove"], ofLeader: [] },
    { suffrage: "none", membership: "not a member", changes: ["add"], ofLeader: [] },
  ])(
    "offers $changes for a node that is $membership, and $ofLeader for the leader",
    ({ suffrage, ...want }) => {
      const view = withNode({ suffrage });
      const node = view.nodes[1]!;
      expect({
        membership: membershipOf(node),
        changes: changesFor(node, view),
        ofLeader: changesFor(LEADER, view),
      }).toEqual(want);
    },
  );

  it("offers to remove a member that did not respond", () => {
    expect(changesFor({ serverId: "c:9099/0" }, GROUP)).toEqual(["remove"]);
  });
});
