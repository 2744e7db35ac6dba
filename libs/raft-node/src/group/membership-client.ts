import type { Client } from "@connectrpc/connect";
import { NodeState, RaftMembershipService } from "@hearth/proto/hearth/raft/v1";
import { nameOf } from "@hearth/raft";

import { callPeer, type PeerCredentials } from "../transport/index.ts";
import type { PeerState } from "./plan-first-boot.ts";

/** The client that a node uses to contact its peers while it is not part of a working group. */
export class MembershipClient {
  readonly #credentials: PeerCredentials;

  constructor(credentials: PeerCredentials) {
    this.#credentials = credentials;
  }

  /**
   * Calls the membership service on a peer.
   *
   * @param name - the peer's Raft address, as `host:port`.
   */
  call<T>(name: string, request: (client: Client<typeof RaftMembershipService>) => Promise<T>): Promise<T> {
    return callPeer(RaftMembershipService, { ...this.#credentials, name }, request);
  }

  /** Requests the state of each peer. */
  async statesOf(names: readonly string[]): Promise<ReadonlyMap<string, PeerState>> {
    const states = await Promise.all(names.map(async (name) => [name, await this.#stateOf(name)] as const));
    return new Map(states);
  }

  /**
   * Returns the members of a cluster according to its leader, or undefined if no leader is found.
   * The leader may have joined after this node last heard from the group, so we also ask any leader
   * that the nodes in `names` point to.
   */
  async membersOf(clusterId: string, names: readonly string[]): Promise<readonly string[] | undefined> {
    const ask = async (some: readonly string[]) => {
      const calls = some.map((name) => this.call(name, (client) => client.getStatus({})).catch(() => []));
      return (await Promise.all(calls)).flat().filter((status) => status.clusterId === clusterId);
    };
    const first = await ask(names);
    const referred = first.flatMap(({ leaderId }) => (leaderId === "" ? [] : nameOf(leaderId)));
    const all = [...first, ...(await ask([...new Set(referred)].filter((name) => !names.includes(name))))];
    return all.find(({ memberIds }) => memberIds.length > 0)?.memberIds;
  }

  async #stateOf(name: string): Promise<PeerState> {
    try {
      const { state, clusterId } = await this.call(name, (client) => client.getStatus({}));
      switch (state) {
        case NodeState.EMPTY:
          return { type: "empty" };
        case NodeState.BEGUN:
          return { type: "begun", clusterId };
        case NodeState.MEMBER:
        case NodeState.CORRUPT:
          return { type: "member", clusterId };
        default:
          return { type: "silent" };
      }
    } catch {
      return { type: "silent" };
    }
  }
}
