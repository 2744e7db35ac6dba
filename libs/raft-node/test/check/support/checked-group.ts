import type { Membership, NodeId } from "@hearth/raft";

import { MemberCheck, type VerdictReport } from "../../../src/check/member-check.ts";
import { handleStateRequest, type CheckedLog } from "../../../src/check/state-requests.ts";
import type { Checkpoint } from "../../../src/node/applier.ts";
import type { LogRole, LogStatus } from "../../../src/replicated-log/replicated-log.ts";

/** A fake node that implements only what is needed to compare states. */
export class CheckedNode {
  checkpoints: Checkpoint[] = [];
  role: LogRole = "follower";
  stateVersion = 1;
  isSilent = false;
  /** The reason why the node stopped, or undefined if it is still running. */
  problem: string | undefined;
  readonly log: CheckedLog;

  constructor(nodeId: NodeId, membership: () => Membership) {
    const checkpoints = (): readonly Checkpoint[] => this.checkpoints;
    this.log = {
      identity: { clusterId: "c".repeat(32), nodeId },
      node: {
        get membership() {
          return membership();
        },
        get checkpoints() {
          return checkpoints();
        },
      },
      status: () => this.#status(),
      stopDiverged: async (detail) => {
        this.problem = detail;
        this.role = "corrupt";
      },
    };
  }

  #status(): LogStatus {
    const { role, problem } = this;
    const indexes = { firstIndex: 1, lastIndex: 1, commitIndex: 1, appliedIndex: 1, snapshotIndex: 1 };
    return { role, problem, term: 1, ...indexes };
  }
}

/**
 * A fake Raft group with `a/0` as the leader and `b/0` and `c/0` as followers. Requests between the
 * nodes are plain function calls.
 */
export class CheckedGroup {
  membership: Membership = { voters: ["a/0", "b/0", "c/0"], outgoing: [], learners: [] };
  readonly nodes = new Map(
    ["a/0", "b/0", "c/0", "x/0"].map((id) => [id, new CheckedNode(id, () => this.membership)] as const),
  );
  readonly leader = this.node("a/0");
  readonly reports: VerdictReport[] = [];
  /**
   * A record of every state request that the leader has sent, each formatted as `<node> <index>`.
   */
  asked: string[] = [];
  readonly check: MemberCheck;

  /** Creates a group in which every node supports command versions up to `newest`. */
  constructor(newest = 1) {
    for (const node of this.nodes.values()) node.stateVersion = newest;
    this.leader.role = "leader";
    this.check = new MemberCheck({
      log: this.leader.log,
      versions: { oldest: 1, newest },
      requestState: async (node, request) => {
        this.asked.push(`${node} ${request.index}`);
        const { log, stateVersion, isSilent, problem } = this.node(node);
        return isSilent || problem !== undefined ? undefined : handleStateRequest(log, stateVersion, request);
      },
      onVerdict: (report) => this.reports.push(report),
    });
  }

  node(id: NodeId): CheckedNode {
    const node = this.nodes.get(id);
    if (!node) throw new Error(`no node ${id}`);
    return node;
  }

  /**
   * Adds a checkpoint at `index` to every node.
   *
   * @param digests - overrides the digest of individual nodes. All other nodes report the digest
   *   "same".
   */
  reach(index: number, digests: Readonly<Record<NodeId, string>> = {}): void {
    for (const [id, node] of this.nodes) node.checkpoints.push({ index, digest: digests[id] ?? "same" });
  }

  async look(): Promise<void> {
    await this.check.check(new AbortController().signal);
  }

  /** Adds a checkpoint to every node, then has the leader compare their digests. */
  async compare(index: number, digests?: Readonly<Record<NodeId, string>>): Promise<void> {
    this.reach(index, digests);
    await this.look();
    await this.look();
  }

  /** The nodes that have stopped. */
  get ended(): NodeId[] {
    return [...this.nodes].filter(([, { problem }]) => problem !== undefined).map(([id]) => id);
  }
}
