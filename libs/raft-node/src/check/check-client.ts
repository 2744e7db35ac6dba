import { RaftCheckService } from "@hearth/proto/hearth/raft/v1";
import { nameOf, type NodeId } from "@hearth/raft";

import { callPeer, envelopeTo, type PeerCredentials } from "../transport/index.ts";
import type { Identity } from "../replicated-log/identity.ts";
import type { StateResponse, StateRequest } from "./state-request.ts";

/** The maximum length of a state digest, in characters. See `proto/hearth/raft/v1/check.proto`. */
export const MAX_DIGEST_LENGTH = 64;

export interface CheckClientDeps {
  /** Returns this node's identity, or undefined if it is not known yet. */
  readonly identity: () => Identity | undefined;
  readonly credentials: PeerCredentials;
}

/** Requests state digests (hashes of the state machine's contents) from other nodes. */
export class CheckClient {
  readonly #deps: CheckClientDeps;

  constructor(deps: CheckClientDeps) {
    this.#deps = deps;
  }

  /**
   * Asks a node for its state version and its digest at a checkpoint (a log index at which every
   * node records one). Returns undefined if the request times out, if the node has stopped, or if
   * the node runs a release that is too old to support the request.
   */
  async requestState(
    node: NodeId,
    { stateVersion, index, agreedDigest = "" }: StateRequest,
    signal: AbortSignal,
  ): Promise<StateResponse | undefined> {
    const identity = this.#deps.identity();
    if (!identity) return undefined;
    const envelope = envelopeTo(node, identity);
    const request = { envelope, stateVersion, index: BigInt(index), agreedDigest };
    const address = { ...this.#deps.credentials, name: nameOf(node) };
    try {
      const response = await callPeer(RaftCheckService, address, (client) =>
        client.compareState(request, { signal }),
      );
      const { digest } = response;
      if (response.stateVersion < 1 || digest.length > MAX_DIGEST_LENGTH) return undefined;
      return { stateVersion: response.stateVersion, digest: digest === "" ? undefined : digest };
    } catch {
      return undefined;
    }
  }
}
