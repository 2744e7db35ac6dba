import type { NodeView } from "@hearth/ui";
import { describe, expect, it } from "@jest/globals";

import { groupView, type NodeResult } from "./group-view.ts";

const PEERS = ["a/0", "b/0", "c/0"].map((serverId) => ({ serverId, suffrage: "Voter" }));

function node(serverId: string, changes: Partial<NodeView> = {}): NodeResult {
  const view = {
    address: `${serverId[0]}:9095`,
    serverId,
    state: "Follower",
    leaderId: "a/0",
    term: 5,
    commitIndex: 10,
    appliedIndex: 9,
    lastIndex: 11,
    version: "1",
    revision: "",
    peers: PEERS,
    stats: [],
    ...changes,
  };
  return { type: "responded", node: view };
}

const LEADER = node("a/0", { state: "Leader" });
const SILENT: NodeResult = { type: "silent", address: "c:9095", reason: "refused" };

describe("groupView", () => {
  it("lists each node once, sorted by id, even if several addresses reach it", () => {
    const again = node("b/0", { address: "elsewhere" });
    const { nodes, missing } = groupView([node("c/0"), LEADER, node("b/0"), again]);
    expect(nodes.map(({ serverId, address, suffrage }) => [serverId, address, suffrage])).toEqual([
      ["a/0", "a:9095", "Voter"],
      ["b/0", "b:9095", "Voter"],
      ["c/0", "c:9095", "Voter"],
    ]);
    expect(missing).toEqual([]);
  });

  it.each([
    { name: "the common term of all nodes", results: [LEADER, node("b/0")], want: 5 },
    { name: "no term if the nodes differ", results: [LEADER, node("b/0", { term: 6 })], want: undefined },
    { name: "no term if no node responded", results: [SILENT], want: undefined },
    { name: "a term if only some nodes responded", results: [LEADER, SILENT], want: 5 },
  ])("has $name", ({ results, want }) => {
    expect(groupView(results).term).toBe(want);
  });

  it.each([
    { name: "names the node that claims to be the leader", results: [node("b/0"), LEADER], want: "a/0" },
    {
      name: "names the one with the later term if two nodes claim to be the leader",
      results: [LEADER, node("b/0", { state: "Leader", term: 6 })],
      want: "b/0",
    },
    { name: "names no leader if no node claims to be one", results: [node("b/0"), SILENT], want: undefined },
  ])("$name", ({ results, want }) => {
    expect(groupView(results).leader?.serverId).toBe(want);
  });

  it("lists members and addresses that did not respond", () => {
    const view = groupView([LEADER, node("b/0"), SILENT]);
    expect(view.missing).toEqual(["c/0"]);
    expect(view.silent).toEqual([SILENT]);
  });

  it("takes the members from the leader, or else from the node with the latest log", () => {
    const few = PEERS.slice(0, 2);
    const removed = [node("c/0"), node("a/0", { state: "Leader", peers: few })];
    expect(groupView(removed).nodes.map(({ suffrage }) => suffrage)).toEqual(["Voter", "none"]);
    const leaderless = [node("b/0", { lastIndex: 20, peers: few }), node("c/0")];
    expect(groupView(leaderless).missing).toEqual(["a/0"]);
  });
});
