import { describe, expect, it } from "@jest/globals";

import { renderClientTestPage } from "./client-test-page.ts";
import type { GroupView, ListedNode } from "./group-view.ts";
import { renderNodesPage } from "./nodes-page.ts";
import { renderErrorPage } from "../html/page-frame.ts";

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
  it.each([
    { name: "names the leader", view: GROUP, shows: "Leader a:9099/0 · term 5 · 2 of 2 nodes responded" },
    { name: "shows states", view: GROUP, shows: '<span class="dot good">Follower</span>' },
    {
      name: "shows the commit, applied and last index",
      view: GROUP,
      shows: '<td class="number">101</td><td class="number">102</td><td class="number">103</td>',
    },
    { name: "shows versions", view: GROUP, shows: "<td>0.1.0 abc</td>" },
    {
      name: "shows further statistics of a node",
      view: GROUP,
      shows: "<dt>last_snapshot_index</dt><dd>77</dd>",
    },
    { name: "submits the term that it shows", view: GROUP, shows: 'name="current-term" value="5"' },
    {
      name: "has a button that makes a voter the leader",
      view: GROUP,
      shows: '<button name="promote" value="b:9099/0">',
    },
    {
      name: "has a button that makes the leader step down",
      view: GROUP,
      shows: '<button name="demote" value="a:9099/0">',
    },
    {
      name: "has a button that removes a node",
      view: GROUP,
      shows: '<button name="remove" value="b:9099/0">',
    },
    {
      name: "has a button that adds a running node that is not a member",
      view: withNode({ suffrage: "none" }),
      shows: '<button name="add" value="b:9099/0">',
    },
    {
      name: "marks learners",
      view: withNode({ suffrage: "Nonvoter" }),
      shows: "learner",
    },
    {
      name: "marks a corrupt node as bad",
      view: withNode({ state: "Corrupt" }),
      shows: '<span class="dot bad">Corrupt</span>',
    },
    {
      name: "shows the terms of the nodes if they differ",
      view: { ...withNode({ term: 6 }), term: undefined },
      shows: "(a:9099/0 5, b:9099/0 6)",
    },
    {
      name: "submits the value for any term if the nodes' terms differ",
      view: { ...withNode({ term: 6 }), term: undefined },
      shows: 'name="current-term" value="18446744073709551615"',
    },
    {
      name: "names the members that did not respond",
      view: { ...GROUP, missing: ["c:9099/0"] },
      shows: "Members that did not respond: c:9099/0.",
    },
    {
      name: "has a button that removes a member that did not respond",
      view: { ...GROUP, missing: ["c:9099/0"] },
      shows: '<button name="remove" value="c:9099/0">',
    },
    {
      name: "shows which addresses did not respond, and why",
      view: { ...GROUP, silent: [{ address: "c:9095", reason: "connection refused" }] },
      shows: "<dt>c:9095</dt><dd>connection refused</dd>",
    },
    {
      name: "warns if there is no leader",
      view: { ...GROUP, leader: undefined },
      shows: "No node is the leader",
    },
  ])("$name", ({ view, shows }) => {
    expect(renderNodesPage(view)).toContain(shows);
  });

  it("has no button that removes the leader or makes a learner the leader", () => {
    const page = renderNodesPage(withNode({ suffrage: "Nonvoter" }));
    expect(page).not.toContain('name="remove" value="a:9099/0"');
    expect(page).not.toContain('name="promote"');
  });

  it("has no button to step down for a leader without other voters", () => {
    expect(renderNodesPage({ ...GROUP, nodes: [LEADER] })).not.toContain('name="demote"');
    expect(renderNodesPage(withNode({ suffrage: "Nonvoter" }))).not.toContain('name="demote"');
  });

  const evil = `<script>"'&`;
  it.each([
    { name: "ids", page: renderNodesPage(withNode({ serverId: evil })) },
    { name: "states", page: renderNodesPage(withNode({ state: evil })) },
    { name: "leaders", page: renderNodesPage(withNode({ leaderId: evil })) },
    { name: "suffrages", page: renderNodesPage(withNode({ suffrage: evil })) },
    { name: "versions", page: renderNodesPage(withNode({ version: evil })) },
    { name: "statistics", page: renderNodesPage(withNode({ stats: [[evil, evil]] })) },
    { name: "missing members", page: renderNodesPage({ ...GROUP, missing: [evil] }) },
    {
      name: "reasons why an address did not respond",
      page: renderNodesPage({ ...GROUP, silent: [{ address: evil, reason: evil }] }),
    },
    { name: "reasons of a rejection", page: renderErrorPage({ reason: evil, back: evil }) },
    {
      name: "reasons of a failed read",
      page: renderClientTestPage({ type: "failed", reason: evil, elapsedMs: 1 }),
    },
  ])("escapes $name", ({ page }) => {
    expect(page).toContain("&lt;script&gt;&quot;&#39;&amp;");
    expect(page).not.toContain("<script>");
  });
});

describe("the page that tests a read", () => {
  it("shows how long the read took, and its result", () => {
    const page = renderClientTestPage({ type: "responded", commitIndex: 42, term: 7, elapsedMs: 1.234 });
    expect(page).toContain("Responded after 1.2 ms");
    expect(page).toContain("<dt>commit index</dt><dd>42</dd><dt>term</dt><dd>7</dd>");
  });
});
