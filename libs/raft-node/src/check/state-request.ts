import type { RaftNode } from "../node/raft-node.ts";
import type { RaftReplicatedLog } from "../node/raft-replicated-log.ts";

/** The subset of the replicated log's interface that the state checks need. */
export interface CheckedLog extends Pick<RaftReplicatedLog<unknown>, "identity" | "status" | "stopDiverged"> {
  readonly node: Pick<RaftNode<unknown>, "membership" | "checkpoints"> | undefined;
}

/** A request for the digest (hash) of the state at a checkpoint (an agreed log index). */
export interface StateRequest {
  /** The sender's state machine version. Digests from different versions cannot be compared. */
  readonly stateVersion: number;
  /** The log index of the checkpoint, or 0 to ask only for the receiver's state machine version. */
  readonly index: number;
  /**
   * The digest that a quorum agreed on for this checkpoint, or undefined if it is not known yet.
   */
  readonly agreedDigest: string | undefined;
}

export interface StateResponse {
  /** The newest command version that the node can apply. */
  readonly stateVersion: number;
  /**
   * The node's digest at the requested checkpoint. It is undefined if the node does not have that
   * checkpoint or runs a different state machine version.
   */
  readonly digest: string | undefined;
}

/**
 * Returns this node's digest at the requested checkpoint. If the request shows that a quorum agreed
 * on a different digest, the node first halts and marks its files as diverged. The mark prevents a
 * restart from those files.
 *
 * @throws a disk error if the mark cannot be written. The node is halted either way.
 */
export async function handleStateRequest(
  log: CheckedLog,
  stateVersion: number,
  request: StateRequest,
): Promise<StateResponse> {
  if (request.stateVersion !== stateVersion) return { stateVersion, digest: undefined };
  const { index, agreedDigest } = request;
  const digest = log.node?.checkpoints.find((checkpoint) => checkpoint.index === index)?.digest;
  if (digest !== undefined && agreedDigest !== undefined && digest !== agreedDigest) {
    await log.stopDiverged(
      `index=${index} digest=${digest} quorum_digest=${agreedDigest}: ` +
        "empty this node's folders and restart it, and it will join as a new member",
    );
  }
  return { stateVersion, digest };
}
