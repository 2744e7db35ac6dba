import type { Client } from "@connectrpc/connect";
import { NodeState, RaftMembershipService } from "@hearth/proto/hearth/raft/v1";
import type { ClientTls } from "@hearth/rpc";

import { callPeer } from "../transport/index.ts";
import type { PeerState } from "./plan-first-boot.ts";

/** The client that a node uses to contact its peers before it has joined a group. */
export class MembershipClient {
  readonly #tls: ClientTls | undefined;

  constructor(tls: ClientTls | undefined) {
    this.#tls = tls;
  }

  /**
   * Calls the membership service on a peer.
   *
   * @param name - the peer's Raft address, as `host:port`.
   */
  call<T>(name: string, request: (client: Client<typeof RaftMembershipService>) => Promise<T>): Promise<T> {
    return callPeer(RaftMembershipService, { name, tls: this.#tls }, request);
  }

  /** Requests the state of each peer. */
  async statesOf(names: readonly string[]): Promise<ReadonlyMap<string, PeerState>> {
    const states = await Promise.all(names.map(async (name) => [name, await this.#stateOf(name)] as const));
    return new Map(states);
  }

  async #stateOf(name: string): Promise<PeerState> {
    try {
      const { state, clusterId } = await this.call(name, (client) => client.getStatus({}));
      switch (state) {
        case NodeState.EMPTY:
          return { type: "empty" };
        case NodeState.BEGUN:
          return { type: "begun" };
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
