import type { RaftNode } from "../node/raft-node.ts";
import type { RaftReplicatedLog } from "../node/raft-replicated-log.ts";
import {
  RaftCheckService,
  CompareStateResponseSchema,
  type CompareStateRequest,
} from "@hearth/proto/hearth/raft/v1";
import { nameOf, type NodeId } from "@hearth/raft";
import {
  callPeer,
  envelopeTo,
  type PeerCredentials,
  checkEnvelope,
  countRejections,
  InvalidFrameError,
  safeInteger,
  type TransportObserver,
} from "../transport/index.ts";
import type { Identity } from "../replicated-log/identity.ts";
import { create } from "@bufbuild/protobuf";
import { UnavailableError } from "@hearth/errors";
import { implement, type ServiceRegistration } from "@hearth/rpc";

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
  /** The node's state machine version, which is the newest whose commands it can apply. */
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

/** The maximum length of a state digest, in characters. See `proto/hearth/raft/v1/check.proto`. */
const MAX_DIGEST_LENGTH = 64;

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

export interface CheckServiceDeps {
  readonly log: CheckedLog;
  /** The version of the state machine in this build. */
  readonly stateVersion: number;
  readonly observer: TransportObserver;
}

const MAX_REQUEST_BYTES = 4096;

/**
 * Creates the RPC service through which the leader requests this node's state digest (a hash of its
 * state), to detect divergence. Requests are validated in the same way as Raft transport messages.
 */
export function checkService({ log, stateVersion, observer }: CheckServiceDeps): ServiceRegistration {
  return implement(
    RaftCheckService,
    {
      compareState: async (request) => {
        const { identity } = log;
        if (!identity) throw new UnavailableError("this metastore node is still starting");
        const stateRequest = countRejections(observer, () => decodeRequest(request, identity));
        const { problem } = log.status();
        if (problem !== undefined) throw new UnavailableError(problem);
        const response = await handleStateRequest(log, stateVersion, stateRequest);
        return create(CompareStateResponseSchema, { ...response, digest: response.digest ?? "" });
      },
    },
    { readMaxBytes: MAX_REQUEST_BYTES },
  );
}

function decodeRequest(request: CompareStateRequest, identity: Identity): StateRequest {
  checkEnvelope(request.envelope, identity);
  const index = safeInteger("index", request.index);
  const { stateVersion, agreedDigest } = request;
  if (agreedDigest.length > MAX_DIGEST_LENGTH) throw new InvalidFrameError("agreed_digest", "too long");
  return { stateVersion, index, agreedDigest: agreedDigest === "" ? undefined : agreedDigest };
}
