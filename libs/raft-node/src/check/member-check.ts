import { membersOf, type Membership, type NodeId, isQuorum } from "@hearth/raft";
import type { Checkpoint } from "../node/applier.ts";
import {
  handleStateRequest,
  type CheckedLog,
  type StateResponse,
  type StateRequest,
} from "./state-requests.ts";

export interface MemberCheckDeps {
  readonly log: CheckedLog;
  /**
   * The command versions that this build supports. The newest one also serves as the state machine
   * version.
   */
  readonly versions: CommandVersions;
  /**
   * Asks another node for its state version and digest. Resolves to undefined if the node is
   * unreachable, has stopped, or does not support the request.
   */
  readonly requestState: (
    node: NodeId,
    request: StateRequest,
    signal: AbortSignal,
  ) => Promise<StateResponse | undefined>;
  /** Called with the verdict each time a checkpoint has been compared. */
  readonly onVerdict: (report: VerdictReport) => void;
}

export interface VerdictReport {
  readonly index: number;
  readonly verdict: StateVerdict;
  /** The state digest reported by each node that has the checkpoint. */
  readonly digests: ReadonlyMap<NodeId, string>;
}

interface Leadership {
  readonly self: NodeId;
  readonly others: readonly NodeId[];
  readonly membership: Membership;
}

/**
 * Lets the leader run two checks on the other members, outside of the Raft protocol. During an
 * upgrade, the leader asks which command versions each member supports. At each checkpoint (a log
 * index at which every node records a hash, or digest, of its state), it compares the members'
 * state digests with its own.
 *
 * Call {@link check} periodically. When a call finds a new checkpoint, the comparison is deferred
 * to the next call, so that the other members have time to reach the checkpoint too.
 */
export class MemberCheck {
  readonly #deps: MemberCheckDeps;
  /**
   * The index of the latest checkpoint as of the previous call to {@link check}, or 0 before the
   * first call.
   */
  #seenIndex = 0;
  /** Index of the last checkpoint that was compared. */
  #comparedIndex = 0;
  /**
   * The newest command version that each member can apply. The map is cleared when this node stops
   * being the leader.
   */
  readonly #newestOf = new Map<NodeId, number>();

  constructor(deps: MemberCheckDeps) {
    this.#deps = deps;
  }

  /**
   * Runs one round of checks. During an upgrade, we ask the members which command versions they
   * support. If there is a new checkpoint, we also compare the members' state digests. Any node
   * that disagrees with the quorum is stopped, even if it is the leader.
   *
   * @throws a disk error if this node has diverged and cannot record the fact on disk.
   */
  async check(signal: AbortSignal): Promise<void> {
    const { versions } = this.#deps;
    const due = this.#dueCheckpoint();
    const lead = this.#leadership();
    if (!lead) {
      this.#newestOf.clear();
      return;
    }
    // Keep polling until every member has reported the newest version. We also poll members that
    // have already upgraded, because an upgrade can be rolled back.
    const isUpgrading = lead.others.some((node) => (this.#newestOf.get(node) ?? 0) < versions.newest);
    if (!due && !isUpgrading) return;
    if (due) this.#comparedIndex = due.index;
    const responses = await this.#requestAll(lead.others, due?.index ?? 0, signal);
    this.#noteVersions(lead, responses);
    if (due) await this.#compare(due, lead, responses, signal);
  }

  /**
   * The version to use for new commands. We choose a version that is supported by every member in
   * the latest configuration.
   */
  get commandVersion(): number {
    const { log, versions } = this.#deps;
    const { node, identity } = log;
    if (!node || !identity) return versions.oldest;
    const others = membersOf(node.membership).filter((member) => member !== identity.nodeId);
    return commandVersion(
      versions,
      others.map((member) => this.#newestOf.get(member)),
    );
  }

  /**
   * Records the versions that the members reported. A member that did not respond keeps its last
   * known version, and nodes that have left the group are dropped.
   */
  #noteVersions({ others }: Leadership, responses: ReadonlyMap<NodeId, StateResponse>): void {
    for (const [node, { stateVersion }] of responses) this.#newestOf.set(node, stateVersion);
    for (const node of this.#newestOf.keys()) if (!others.includes(node)) this.#newestOf.delete(node);
  }

  #dueCheckpoint(): Checkpoint | undefined {
    const checkpoints = this.#deps.log.node?.checkpoints ?? [];
    const seen = checkpoints.find(({ index }) => index === this.#seenIndex);
    this.#seenIndex = checkpoints.at(-1)?.index ?? 0;
    return seen && seen.index > this.#comparedIndex ? seen : undefined;
  }

  /**
   * Returns the leader's view of the membership, or undefined if this node is not the leader or has
   * no peers.
   */
  #leadership(): Leadership | undefined {
    const { log } = this.#deps;
    const { node, identity } = log;
    if (!node || !identity || log.status().role !== "leader") return undefined;
    const { membership } = node;
    const self = identity.nodeId;
    const others = membersOf(membership).filter((member) => member !== self);
    return others.length === 0 ? undefined : { self, others, membership };
  }

  /**
   * Sends a state request to all `nodes` in parallel. Nodes that do not respond are left out of the
   * result.
   */
  async #requestAll(
    nodes: readonly NodeId[],
    index: number,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<NodeId, StateResponse>> {
    const { requestState, versions } = this.#deps;
    const responses = new Map<NodeId, StateResponse>();
    const request = { stateVersion: versions.newest, index, agreedDigest: undefined };
    const requests = nodes.map(async (node) => {
      const response = await requestState(node, request, signal);
      if (response) responses.set(node, response);
    });
    await Promise.all(requests);
    return responses;
  }

  async #compare(
    { index, digest }: Checkpoint,
    { self, membership }: Leadership,
    responses: ReadonlyMap<NodeId, StateResponse>,
    signal: AbortSignal,
  ): Promise<void> {
    const { log, requestState, onVerdict } = this.#deps;
    const { newest: stateVersion } = this.#deps.versions;
    const digests = new Map([[self, digest]]);
    for (const [node, response] of responses) {
      const isComparable = response.stateVersion === stateVersion && response.digest !== undefined;
      if (isComparable) digests.set(node, response.digest);
    }
    const verdict = evaluateStates(membership, digests);
    onVerdict({ index, verdict, digests });
    if (verdict.type !== "diverged") return;
    const agreed = { stateVersion, index, agreedDigest: verdict.digest };
    // Send the agreed digest to each diverged node, so that the node sees the mismatch and stops.
    // If a node is unreachable now, we will detect its divergence again at the next checkpoint.
    const stopping = verdict.nodes.map((node) =>
      node === self ? handleStateRequest(log, stateVersion, agreed) : requestState(node, agreed, signal),
    );
    await Promise.all(stopping);
  }
}

export type StateVerdict =
  /** A quorum of voters reported a digest for the checkpoint, and all reported digests match. */
  | { readonly type: "equal" }
  /**
   * A quorum agrees on `digest`, but some nodes reported a different digest. Those nodes are listed
   * in `nodes`, in sorted order.
   */
  | { readonly type: "diverged"; readonly digest: string; readonly nodes: readonly NodeId[] }
  /**
   * The voters disagree and no digest is backed by a quorum, so we cannot tell which nodes are
   * correct.
   */
  | { readonly type: "undecided" }
  /** No verdict is possible, because too few nodes reported a digest for the checkpoint. */
  | { readonly type: "unknown" };

/**
 * Compares the nodes' digests at a checkpoint to find out whether any node's state has diverged. A
 * checkpoint is a log index at which every node records a digest (hash) of its state.
 *
 * A digest is accepted as correct only if a quorum of all voters agrees on it. If we counted only
 * the nodes that responded, diverged nodes could outvote a healthy node and make it stop. Learners
 * are checked too, but do not count toward the quorum.
 *
 * @param digests - the digest from each node that has the checkpoint, including the leader.
 */
export function evaluateStates(membership: Membership, digests: ReadonlyMap<NodeId, string>): StateVerdict {
  const voterDigests = new Set<string>();
  for (const node of [...membership.voters, ...membership.outgoing]) {
    const digest = digests.get(node);
    if (digest !== undefined) voterDigests.add(digest);
  }
  for (const digest of voterDigests) {
    if (!isQuorum(membership, (node) => digests.get(node) === digest)) continue;
    const nodes = [...digests.keys()].filter((node) => digests.get(node) !== digest).toSorted();
    return nodes.length === 0 ? { type: "equal" } : { type: "diverged", digest, nodes };
  }
  return { type: voterDigests.size > 1 ? "undecided" : "unknown" };
}

/** The range of command versions that this build can write and apply. */
export interface CommandVersions {
  /** The oldest command version that this build can write and apply. */
  readonly oldest: number;
  /** The newest command version that this build can write and apply. */
  readonly newest: number;
}

/**
 * Chooses the command version that the leader writes. This is the newest version that all members
 * can apply, but never lower than `oldest`. A member that does not even support `oldest` will halt
 * at the first command that it cannot apply.
 *
 * @param others - the newest version supported by each of the other members, including learners. An
 *   entry is undefined if that member's version is unknown.
 */
export function commandVersion(
  { oldest, newest }: CommandVersions,
  others: readonly (number | undefined)[],
): number {
  const common = Math.min(newest, ...others.map((version) => version ?? oldest));
  return Math.max(oldest, common);
}
