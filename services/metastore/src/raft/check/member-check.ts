import { membersOf, type Membership, type NodeId } from "@hearth/raft";

import type { Checkpoint } from "../node/applier.ts";
import { commandVersion, type CommandVersions } from "./command-version.ts";
import { judgeStates, type StateVerdict } from "./judge-states.ts";
import {
  handleStateRequest,
  type CheckedLog,
  type StateResponse,
  type StateRequest,
} from "./state-request.ts";

export interface MemberCheckDeps {
  readonly log: CheckedLog;
  /** Versions of this program. The newest is also the version of its state machine. */
  readonly versions: CommandVersions;
  /**
   * Resolves to undefined if there is no response: the node was not reached, has stopped, or does
   * not know this request.
   */
  readonly requestState: (
    node: NodeId,
    request: StateRequest,
    signal: AbortSignal,
  ) => Promise<StateResponse | undefined>;
  /** Called once per compared checkpoint. */
  readonly onVerdict: (report: VerdictReport) => void;
}

export interface VerdictReport {
  readonly index: number;
  readonly verdict: StateVerdict;
  /** Digests of the nodes that have the checkpoint. */
  readonly digests: ReadonlyMap<NodeId, string>;
}

interface Leadership {
  readonly self: NodeId;
  readonly others: readonly NodeId[];
  readonly membership: Membership;
}

/**
 * Lets the leader check the other members, outside the Raft protocol. As long as some may run an
 * older program, it asks which command versions they can apply. Once per checkpoint, it compares
 * their states with its own.
 *
 * Call {@link look} periodically. It compares the checkpoint that was the newest at the previous
 * call, so the other members have had time to reach it.
 */
export class MemberCheck {
  readonly #deps: MemberCheckDeps;
  /** Index of the newest checkpoint at the previous call, 0 before the first. */
  #seenIndex = 0;
  /** Index of the last checkpoint that was compared. */
  #comparedIndex = 0;
  /** The newest command version that each member can apply. Kept while this node leads. */
  readonly #newestOf = new Map<NodeId, number>();

  constructor(deps: MemberCheckDeps) {
    this.#deps = deps;
  }

  /**
   * Asks for command versions during an upgrade. If a checkpoint is due, compares it and stops the
   * nodes that contradict a quorum, possibly including this one.
   *
   * @throws disk errors if this node has to stop and cannot record that.
   */
  async look(signal: AbortSignal): Promise<void> {
    const { versions } = this.#deps;
    const due = this.#dueCheckpoint();
    const lead = this.#leadership();
    if (!lead) {
      this.#newestOf.clear();
      return;
    }
    // Asks all members, because one that was upgraded may have been downgraded again.
    const isUpgrading = lead.others.some((node) => (this.#newestOf.get(node) ?? 0) < versions.newest);
    if (!due && !isUpgrading) return;
    if (due) this.#comparedIndex = due.index;
    const responses = await this.#requestAll(lead.others, due?.index ?? 0, signal);
    this.#noteVersions(lead, responses);
    if (due) await this.#compare(due, lead, responses, signal);
  }

  /** The version for new commands, which all members of the latest configuration can apply. */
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

  /** Members that did not respond keep their last known version. Former members are forgotten. */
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

  /** Returns undefined if this node does not lead or has no peers. */
  #leadership(): Leadership | undefined {
    const { log } = this.#deps;
    const { node, identity } = log;
    if (!node || !identity || log.status().role !== "leader") return undefined;
    const { membership } = node;
    const self = identity.nodeId;
    const others = membersOf(membership).filter((member) => member !== self);
    return others.length === 0 ? undefined : { self, others, membership };
  }

  /** @returns the responses, without the nodes that did not respond. */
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
    const verdict = judgeStates(membership, digests);
    onVerdict({ index, verdict, digests });
    if (verdict.type !== "diverged") return;
    const agreed = { stateVersion, index, agreedDigest: verdict.digest };
    // If a node cannot be reached now, the next checkpoint reveals its divergence again.
    const stopping = verdict.nodes.map((node) =>
      node === self ? handleStateRequest(log, stateVersion, agreed) : requestState(node, agreed, signal),
    );
    await Promise.all(stopping);
  }
}
