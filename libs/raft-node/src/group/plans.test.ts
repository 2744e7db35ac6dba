import { describe, expect, it } from "@jest/globals";
import type { PeerStatus } from "@hearth/raft";

import { mayCampaign, planFirstBoot, type PeerState } from "./plan-first-boot.ts";
import { hasPeers, parseBindAddress } from "./group-settings.ts";
import { planJoin, planPromotion, type MembershipFacts } from "./plan-membership.ts";

const silent: PeerState = { type: "silent" };
const empty: PeerState = { type: "empty" };
const begun: PeerState = { type: "begun", clusterId: "c" };
const member: PeerState = { type: "member", clusterId: "c" };

function peers(...states: readonly PeerState[]): ReadonlyMap<string, PeerState> {
  return new Map(states.map((state, at) => [`peer-${at + 1}`, state]));
}

describe("a node with an empty disk", () => {
  it.each([
    {
      name: "starts a new cluster if all peers are empty as well",
      states: [empty, empty],
      want: { type: "begin" },
    },
    {
      name: "starts a new cluster if others have just started one",
      states: [begun, empty],
      want: { type: "begin", clusterId: "c" },
    },
    {
      name: "waits for a peer that does not respond",
      states: [empty, silent],
      want: { type: "wait", missing: ["peer-2"] },
    },
    {
      name: "joins an existing cluster even if another peer does not respond",
      states: [member, silent],
      want: { type: "join" },
    },
    {
      name: "joins an existing cluster even if another peer has just started",
      states: [begun, member],
      want: { type: "join" },
    },
  ])("$name", ({ states, want }) => {
    expect(planFirstBoot(peers(...states), "peer-0")).toEqual(want);
  });

  it("lets the founder with the lowest name go first", () => {
    expect(planFirstBoot(peers(empty), "peer-2")).toEqual({ type: "wait", missing: ["peer-1"] });
  });

  it("does not start a cluster if it is not an initial member", () => {
    expect(planFirstBoot(peers(empty, empty), undefined)).toEqual({ type: "wait", missing: [] });
    expect(planFirstBoot(peers(member), undefined)).toEqual({ type: "join" });
  });

  it.each([
    { name: "not while a peer is empty", states: [begun, empty], want: false },
    {
      name: "not while a peer does not respond, because it may be empty",
      states: [begun, silent],
      want: false,
    },
    { name: "once all peers have started", states: [begun, begun], want: true },
    { name: "once a peer is a member, because it has waited for all", states: [begun, member], want: true },
  ])("takes part $name", ({ states, want }) => {
    expect(mayCampaign(peers(...states))).toBe(want);
  });
});

function peer(node: string, more: Partial<PeerStatus> = {}): PeerStatus {
  return {
    node,
    state: "replicate",
    matchIndex: 5_000,
    nextIndex: 5_001,
    inFlight: 0,
    isActive: true,
    hasRegressed: false,
    ...more,
  };
}

function facts(more: Partial<MembershipFacts> = {}): MembershipFacts {
  return {
    membership: { voters: ["a/0", "b/0", "c/0"], outgoing: [], learners: ["c/41"] },
    isCommitted: true,
    commit: 5_000,
    lastIndex: 5_002,
    peers: [peer("b/0"), peer("c/0", { isActive: false }), peer("c/41")],
    ...more,
  };
}

describe("a learner", () => {
  it("replaces its former incarnation as voter when it has caught up", () => {
    expect(planPromotion(facts())).toEqual({ voters: ["a/0", "b/0", "c/41"], learners: [] });
  });

  it("becomes an additional voter if its name is new", () => {
    const membership = { voters: ["a/0"], outgoing: [], learners: ["d/7"] };
    expect(planPromotion(facts({ membership, peers: [peer("d/7")] }))).toEqual({
      voters: ["a/0", "d/7"],
      learners: [],
    });
  });

  it.each<{ name: string; change: Partial<MembershipFacts> }>([
    { name: "it lags behind", change: { peers: [peer("c/41", { matchIndex: 3_975 })] } },
    { name: "it does not respond", change: { peers: [peer("c/41", { isActive: false })] } },
    { name: "it is receiving a snapshot", change: { peers: [peer("c/41", { state: "snapshot" })] } },
    { name: "it has lost acknowledged entries", change: { peers: [peer("c/41", { hasRegressed: true })] } },
    { name: "the latest change is not committed", change: { isCommitted: false } },
    {
      name: "another change is in progress",
      change: { membership: { voters: ["a/0", "b/0"], outgoing: ["a/0", "c/0"], learners: ["c/41"] } },
    },
  ])("does not become a voter while $name", ({ change }) => {
    expect(planPromotion(facts(change))).toBeUndefined();
  });
});

describe("a joining node", () => {
  it("becomes a learner, with the index of its log entry as incarnation", () => {
    const membership = { voters: ["a/0", "b/0", "c/0"], outgoing: [], learners: [] };
    expect(planJoin(facts({ membership }), { name: "c", nodeId: undefined })).toEqual({
      type: "add",
      nodeId: "c/5003",
      target: { voters: ["a/0", "b/0", "c/0"], learners: ["c/5003"] },
    });
  });

  it("replaces a learner of the same name, which never had a vote", () => {
    expect(planJoin(facts(), { name: "c", nodeId: undefined })).toMatchObject({
      target: { voters: ["a/0", "b/0", "c/0"], learners: ["c/5003"] },
    });
  });

  it("gets the same id if it retries its request", () => {
    expect(planJoin(facts(), { name: "c", nodeId: "c/41" })).toEqual({ type: "known", nodeId: "c/41" });
  });

  it("must wait during a membership change", () => {
    expect(planJoin(facts({ isCommitted: false }), { name: "d", nodeId: undefined }).type).toBe("wait");
  });
});

describe("hasPeers and parseBindAddress", () => {
  const alone = { serverId: "localhost:9099", bootstrapPeers: [], bindAddress: "" };

  it.each([
    { name: "a node without peers does not listen", settings: alone, want: false },
    {
      name: "a node whose only peer is itself does not listen",
      settings: { ...alone, bootstrapPeers: ["localhost:9099"] },
      want: false,
    },
    {
      name: "a node with peers listens",
      settings: { ...alone, bootstrapPeers: ["localhost:9099", "b:9099"] },
      want: true,
    },
    { name: "a node with a bind address listens", settings: { ...alone, bindAddress: ":9099" }, want: true },
  ])("$name", ({ settings, want }) => {
    expect(hasPeers(settings)).toBe(want);
  });

  it.each([
    {
      name: "the port in its name, on all addresses, by default",
      settings: { ...alone, serverId: "meta-0.meta:9099" },
      want: { host: "", port: 9099 },
    },
    {
      name: "the configured address",
      settings: { ...alone, bindAddress: "127.0.0.1:7000" },
      want: { host: "127.0.0.1", port: 7000 },
    },
    {
      name: "all addresses if only a port is configured",
      settings: { ...alone, bindAddress: ":7000" },
      want: { host: "", port: 7000 },
    },
  ])("a node listens on $name", ({ settings, want }) => {
    expect(parseBindAddress(settings)).toEqual(want);
  });

  it("names the setting that lacks a port", () => {
    expect(() => parseBindAddress({ ...alone, serverId: "node" })).toThrow("-metastore.raft.server-id");
    expect(() => parseBindAddress({ ...alone, bindAddress: "node" })).toThrow("-metastore.raft.bind-address");
  });
});
