import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { FailedPreconditionError, InvalidArgumentError, NotFoundError, NotLeaderError } from "@hearth/errors";

import { STATE_VERSION } from "../../src/state/command-codec.ts";
import { ANY_TERM } from "@hearth/raft-node";
import { MetastoreGroup } from "../support/metastore-group.ts";

const START_TIMEOUT_MS = 60_000;

describe("a node without peers", () => {
  it("describes itself", async () => {
    await using group = await MetastoreGroup.start(1);
    const { leader, term } = await group.settled();
    const [info] = await group.infos();
    const serverId = `${leader.name}/0`;
    expect(info).toMatchObject({
      serverId,
      advertisedAddress: leader.name,
      state: "Leader",
      leaderId: serverId,
      currentTerm: term,
      peers: [{ serverId, serverAddress: leader.name, suffrage: "Voter" }],
      buildVersion: "1.2.3",
      buildRevision: "abc",
      supportedFsmVersion: STATE_VERSION,
      activeFsmVersion: STATE_VERSION,
    });
    expect(info?.appliedIndex).toBe(info?.commitIndex);
    expect(info?.stats?.name).toHaveLength(info?.stats?.value.length ?? -1);
  });

  it("cannot transfer leadership, be removed or add others", async () => {
    await using group = await MetastoreGroup.start(1);
    const { leader, term: currentTerm } = await group.settled();
    const request = { serverId: leader.name, currentTerm };
    await expect(leader.admin.demoteLeader(request)).rejects.toThrow(/no other voter/u);
    await expect(leader.admin.removeNode(request)).rejects.toThrow(/cannot remove the leader/u);
    await expect(leader.admin.addNode({ ...request, serverId: "other:1" })).rejects.toThrow(/bind-address/u);
    await leader.admin.promoteToLeader(request);
    expect(await group.settled()).toMatchObject({ leader, term: currentTerm });
  });

  it("writes a snapshot on request", async () => {
    await using group = await MetastoreGroup.start(1);
    const { leader } = await group.settled();
    const { commitIndex } = await leader.admin.readIndex({});
    expect(await leader.admin.snapshotNow({})).toMatchObject({ snapshotIndex: commitIndex });
    expect(leader.metastore.status()?.snapshotIndex).toBe(Number(commitIndex));
  });
});

describe("a group of three", () => {
  let group: MetastoreGroup;
  beforeAll(async () => {
    group = await MetastoreGroup.start(3);
    await group.settled();
  }, START_TIMEOUT_MS);
  afterAll(() => group[Symbol.asyncDispose]());

  it("is described consistently by all nodes", async () => {
    const { leader, term } = await group.settled();
    const infos = await group.infos();
    const peers = group.members.map(({ name }) => `${name}/0`).toSorted();
    for (const info of infos) {
      expect(info).toMatchObject({ leaderId: `${leader.name}/0`, currentTerm: term });
      expect(info.peers.map(({ serverId }) => serverId)).toEqual(peers);
    }
    expect(infos.map(({ state }) => state).toSorted()).toEqual(["Follower", "Follower", "Leader"]);
  });

  it("serves reads on every node", async () => {
    const { term } = await group.settled();
    const responses = await Promise.all(group.members.map(({ admin }) => admin.readIndex({})));
    expect(responses.map((response) => response.term)).toEqual([term, term, term]);
    expect(responses.every(({ commitIndex }) => commitIndex > 1n)).toBe(true);
  });

  it("is only changed by its leader, and other nodes name that leader", async () => {
    const { leader, followers, term: currentTerm } = await group.settled();
    const request = { serverId: leader.name, currentTerm };
    const [follower] = followers;
    const named = { id: `${leader.name}/0`, address: leader.name };
    for (const call of ["addNode", "removeNode", "promoteToLeader", "demoteLeader"] as const) {
      const error: unknown = await follower?.admin[call](request).catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(NotLeaderError);
      expect(error).toMatchObject({ leader: named });
    }
  });

  it("rejects changes based on an outdated term", async () => {
    const { leader, followers, term } = await group.settled();
    const request = { serverId: followers[0]!.name, currentTerm: term - 1n };
    for (const call of ["addNode", "removeNode", "promoteToLeader", "demoteLeader"] as const) {
      await expect(leader.admin[call](request)).rejects.toThrow(
        `current_term=${term - 1n} node_term=${term}`,
      );
    }
    const replacement = leader.admin.replaceMember({ ...request, replacementId: leader.name });
    await expect(replacement).rejects.toBeInstanceOf(FailedPreconditionError);
    expect((await group.settled()).term).toBe(term);
  });

  it("explains why a request is rejected", async () => {
    const { leader, term: currentTerm } = await group.settled();
    const remove = (serverId: string) => leader.admin.removeNode({ serverId, currentTerm });
    await expect(remove(leader.name)).rejects.toThrow(/DemoteLeader/u);
    await expect(remove("elsewhere:1")).rejects.toBeInstanceOf(NotFoundError);
    await expect(remove("no name")).rejects.toBeInstanceOf(InvalidArgumentError);
  });

  it("promotes the requested server to leader", async () => {
    const { leader, followers, term: currentTerm } = await group.settled();
    const next = followers[1]!;
    await leader.admin.promoteToLeader({ serverId: `${next.name}/0`, currentTerm });
    const after = await group.settled();
    expect(after.leader).toBe(next);
    expect(after.term).toBeGreaterThan(currentTerm);
  });

  it("elects another leader when the current one is demoted, in any term", async () => {
    const { leader } = await group.settled();
    await leader.admin.demoteLeader({ serverId: leader.name, currentTerm: ANY_TERM });
    expect((await group.settled()).leader).not.toBe(leader);
  });

  it("removes a server, and makes it a voter again after it has returned and caught up", async () => {
    const { leader, followers, term: currentTerm } = await group.settled();
    const serverId = `${followers[0]!.name}/0`;
    const peersNow = async () => (await leader.admin.nodeInfo({})).node?.peers ?? [];
    await leader.admin.removeNode({ serverId, currentTerm });
    expect(await peersNow()).toHaveLength(2);
    await leader.admin.addNode({ serverId, currentTerm });
    expect(await peersNow()).toHaveLength(3);
    // `settled` waits until there are three voters, so this also checks that the server has been
    // promoted again.
    expect(await group.settled()).toMatchObject({ leader });
  });

  it("replaces a server by one that is already a voter", async () => {
    const { leader, followers, term: currentTerm } = await group.settled();
    const [goes, stays] = followers.map(({ name }) => `${name}/0`) as [string, string];
    await leader.admin.replaceMember({ serverId: goes, replacementId: stays, currentTerm });
    const { node } = await leader.admin.nodeInfo({});
    expect(node?.peers.map(({ serverId }) => serverId)).not.toContain(goes);
    await leader.admin.addNode({ serverId: goes, currentTerm });
    await group.settled();
  });
});

describe("a group of three with one lost node", () => {
  it(
    "refuses to remove a live server, which would stop the group, but removes the lost one",
    async () => {
      await using group = await MetastoreGroup.start(3);
      const { leader, followers, term: currentTerm } = await group.settled();
      const [lost, live] = followers.map(({ name }) => ({ serverId: name, currentTerm }));
      await followers[0]!.metastore[Symbol.asyncDispose]();
      await expect(leader.admin.removeNode(live!)).rejects.toThrow(/too few live voters.*live=1 needed=2/u);
      await leader.admin.removeNode(lost!);
      const { node } = await leader.admin.nodeInfo({});
      expect(node).toMatchObject({ state: "Leader", currentTerm });
      expect(node?.peers).toHaveLength(2);
    },
    START_TIMEOUT_MS,
  );
});
