import {
  assertNever,
  FailedPreconditionError,
  InternalError,
  InvalidArgumentError,
  NotFoundError,
  UnavailableError,
} from "@hearth/errors";
import { isJoint, type ChangeRejection, type MembershipTarget } from "@hearth/raft";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { notLeader, type ReplicatedLog } from "../replicated-log/replicated-log.ts";
import type { RaftNode } from "../node/raft-node.ts";
import type { Identity } from "../replicated-log/identity.ts";
import {
  rejected,
  type Done,
  type LeaderFacts,
  type Rejection,
  planAddition,
  planRemoval,
  planReplacement,
  type ChangePlan,
  planLivenessCheck,
  withLivenessAt,
  planDemotion,
  planPromotionToLeader,
  type TransferPlan,
} from "./plans.ts";

/** The subset of the replicated log's interface that admin operations need. */
export interface AdminLog extends Pick<ReplicatedLog<unknown>, "status" | "readIndex" | "takeSnapshot"> {
  readonly identity: Identity | undefined;
  readonly node: AdminNode | undefined;
}

export type AdminNode = Pick<
  RaftNode<unknown>,
  "status" | "membership" | "isMembershipCommitted" | "peers" | "changeMembership" | "transfer"
>;

export interface RaftAdminDeps {
  readonly log: AdminLog;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Whether this node listens for connections from peers. If it does not, we refuse to add servers,
   * because they could never catch up.
   */
  readonly acceptsPeers: boolean;
}

/**
 * An admin request that targets one server. `currentTerm` is the Raft term that the caller last
 * observed.
 */
export interface ServerRequest {
  readonly serverId: string;
  readonly currentTerm: bigint;
}

/**
 * The local Raft node and its view of the group. This is available only while the node is the
 * leader.
 */
interface Leadership {
  readonly node: AdminNode;
  readonly facts: LeaderFacts;
}

/** A membership change that was written to the log. */
interface StartedChange {
  readonly type: "started";
  readonly node: AdminNode;
  readonly index: number;
  readonly target: MembershipTarget;
}

/**
 * How long to wait for a leadership transfer. The transfer itself either succeeds or fails within
 * the election timeout (1 s), and the extra time allows this node to hear from the new leader.
 */
const TRANSFER_TIMEOUT_MS = 2_000;
const CHANGE_TIMEOUT_MS = 5_000;
/**
 * How long to keep retrying a request after a temporary rejection. This is long enough for a new
 * leader to establish itself, for another membership change to finish, and for all live voters to
 * respond.
 */
const RETRY_FOR_MS = 1_000;
const POLL_MS = 10;

/**
 * Executes admin requests on the leader. The functions in `plans.ts` decide whether a
 * request is allowed. This class then starts the change and waits for the result.
 *
 * Methods that change the group can throw:
 *
 * - `NotLeaderError` if this node is not the leader.
 * - {@link NotFoundError} if the named server is not a member.
 * - {@link FailedPreconditionError} if the caller's term does not match the node's, if another step
 *   is required first, or if too few servers are responding.
 * - {@link UnavailableError} if this node has failed, if another change is in progress, or if the
 *   request timed out.
 */
export class RaftAdmin {
  readonly #deps: RaftAdminDeps;

  constructor(deps: RaftAdminDeps) {
    this.#deps = deps;
  }

  async add({ serverId, currentTerm }: ServerRequest, signal: AbortSignal): Promise<void> {
    if (!this.#deps.acceptsPeers) {
      throw new FailedPreconditionError(
        "this node does not listen for peers, set -metastore.raft.bind-address",
      );
    }
    await this.#change("adding a server", currentTerm, (facts) => planAddition(facts, serverId), signal);
  }

  remove({ serverId, currentTerm }: ServerRequest, signal: AbortSignal): Promise<void> {
    return this.#change("removing a server", currentTerm, (facts) => planRemoval(facts, serverId), signal);
  }

  replace(request: ServerRequest & { readonly replacementId: string }, signal: AbortSignal): Promise<void> {
    const plan = (facts: LeaderFacts): ChangePlan => planReplacement(facts, request);
    return this.#change("replacing a server", request.currentTerm, plan, signal);
  }

  promote({ serverId, currentTerm }: ServerRequest, signal: AbortSignal): Promise<void> {
    return this.#transfer(currentTerm, (facts) => planPromotionToLeader(facts, serverId), signal);
  }

  demote({ serverId, currentTerm }: ServerRequest, signal: AbortSignal): Promise<void> {
    return this.#transfer(currentTerm, (facts) => planDemotion(facts, serverId), signal);
  }

  /**
   * Takes a snapshot and returns the last log index that it covers. Unlike the other admin
   * operations, this also works on followers.
   */
  async snapshot(signal: AbortSignal): Promise<number> {
    const { log, logger } = this.#deps;
    const { role, problem } = log.status();
    if (problem !== undefined) throw new UnavailableError(problem);
    if (role === "starting" || role === "stopped") {
      throw new UnavailableError(`the metastore is not ready: role=${role}`);
    }
    try {
      await log.takeSnapshot(signal);
    } catch (error) {
      throw signal.aborted ? error : new InternalError("failed to write the snapshot", { cause: error });
    }
    const { snapshotIndex } = log.status();
    logger.info("snapshot written on request", { index: snapshotIndex });
    return snapshotIndex;
  }

  async #change(
    what: string,
    currentTerm: bigint,
    planFrom: (facts: LeaderFacts) => ChangePlan,
    signal: AbortSignal,
  ): Promise<void> {
    // Before the voters change, a log entry that changes nothing proves which of them are alive.
    const check = await this.#startChange(
      currentTerm,
      (facts) => planLivenessCheck(facts, planFrom(facts)),
      signal,
    );
    const withLiveness = (facts: LeaderFacts): LeaderFacts =>
      check.type === "started" ? withLivenessAt(facts, check.index) : facts;
    const change = await this.#startChange(currentTerm, (facts) => planFrom(withLiveness(facts)), signal);
    if (change.type === "done") return;
    const { node, index, target } = change;
    const { voters, learners } = target;
    this.#deps.logger.info(what, { voters: voters.join(","), learners: learners.join(","), index });
    const isOver = (): boolean => node.isMembershipCommitted && !isJoint(node.membership);
    await this.#until(() => isOver() || node.status().role !== "leader", CHANGE_TIMEOUT_MS, signal);
    // If we timed out or lost leadership, the outcome is unknown, because a new leader may discard
    // the change.
    if (node.status().role !== "leader" || !isOver()) {
      throw new UnavailableError(`the change has started, but its outcome is unknown: index=${index}`);
    }
  }

  #startChange(
    currentTerm: bigint,
    planFrom: (facts: LeaderFacts) => ChangePlan,
    signal: AbortSignal,
  ): Promise<StartedChange | Done> {
    const attempt = ({ node, facts }: Leadership): StartedChange | Done | Rejection => {
      const plan = planFrom(facts);
      if (plan.type !== "change") return plan;
      const { target } = plan;
      const index = node.changeMembership(target);
      return typeof index === "number" ? { type: "started", node, index, target } : changeRejection(index);
    };
    return this.#attempt(currentTerm, attempt, signal);
  }

  async #transfer(
    currentTerm: bigint,
    planFrom: (facts: LeaderFacts) => TransferPlan,
    signal: AbortSignal,
  ): Promise<void> {
    const plan = await this.#attempt(currentTerm, ({ facts }) => planFrom(facts), signal);
    if (plan.type === "done") return;
    const { to } = plan;
    const { node } = this.#leadership(currentTerm);
    const rejection = node.transfer(to);
    if (rejection === "not-leader") throw notLeader(node.status().leader);
    if (rejection === "not-a-voter")
      throw new FailedPreconditionError(`only a voter can lead: server_id=${to}`);
    this.#deps.logger.info("transferring leadership", { to });
    const isOver = await this.#until(() => node.status().leader === to, TRANSFER_TIMEOUT_MS, signal);
    if (isOver) return;
    const { leader = "" } = node.status();
    throw new UnavailableError(`the leadership transfer did not finish in time: to=${to} leader=${leader}`);
  }

  /**
   * Runs `attempt` and throws if it returns a rejection. If the rejection may be temporary, we keep
   * retrying for up to {@link RETRY_FOR_MS} before throwing.
   */
  async #attempt<T extends { readonly type: string }>(
    currentTerm: bigint,
    attempt: (lead: Leadership) => T | Rejection,
    signal: AbortSignal,
  ): Promise<T> {
    const { clock } = this.#deps;
    const endMs = clock.monotonicMs() + RETRY_FOR_MS;
    for (;;) {
      const outcome = attempt(this.#leadership(currentTerm));
      if (!isRejection(outcome)) return outcome;
      const isTemporary = outcome.kind === "busy" || outcome.kind === "not-live";
      if (!isTemporary || clock.monotonicMs() >= endMs) throw rejectionError(outcome);
      await clock.sleep(POLL_MS, signal);
    }
  }

  /**
   * Checks that this node is the leader in `currentTerm`, and returns its view of the group.
   *
   * @throws {NotLeaderError} if this node is not the leader.
   * @throws {FailedPreconditionError} if the term does not match.
   */
  #leadership(currentTerm: bigint): Leadership {
    const { log } = this.#deps;
    const { problem, role } = log.status();
    const { node, identity } = log;
    if (problem !== undefined) throw new UnavailableError(problem);
    const status = node?.status();
    if (!node || !identity || !status || role !== "leader") throw notLeader(status?.leader);
    const otherTerm = termProblem(currentTerm, status.term);
    if (otherTerm !== undefined) throw new FailedPreconditionError(otherTerm);
    const { membership, isMembershipCommitted: isCommitted, peers } = node;
    const facts = { self: identity.nodeId, membership, isCommitted, peers, ...status };
    return { node, facts };
  }

  /** Polls until `condition` is true. Returns false if the timeout expires first. */
  async #until(condition: () => boolean, timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#deps;
    const endMs = clock.monotonicMs() + timeoutMs;
    while (!condition()) {
      if (clock.monotonicMs() >= endMs) return false;
      await clock.sleep(POLL_MS, signal);
    }
    return true;
  }
}

/**
 * A wildcard that matches any term. It is meant for tools that contact several nodes, which may not
 * all be in the same term.
 */
export const ANY_TERM: bigint = 2n ** 64n - 1n;

/**
 * Checks that the caller's view of the group is up to date. Returns an error message if the
 * caller's term differs from the node's, and undefined otherwise.
 *
 * @param currentTerm - the term that the caller last saw, or {@link ANY_TERM} to skip the check.
 */
export function termProblem(currentTerm: bigint, nodeTerm: number): string | undefined {
  if (currentTerm === ANY_TERM || currentTerm === BigInt(nodeTerm)) return undefined;
  return `the term has changed, check the group's state and retry: current_term=${currentTerm} node_term=${nodeTerm}`;
}

function rejectionError({ kind, reason }: Rejection): Error {
  switch (kind) {
    case "invalid":
      return new InvalidArgumentError(reason);
    case "unknown":
      return new NotFoundError(reason);
    case "precondition":
    case "not-live":
      return new FailedPreconditionError(reason);
    case "busy":
      return new UnavailableError(reason);
    default:
      return assertNever(kind);
  }
}

/**
 * Converts a rejection from the Raft core into an admin rejection. Every reason except `no-voters`
 * is reported as `busy`, so that the request is retried. If the node has lost leadership, the retry
 * then fails with a `NotLeaderError`.
 */
function changeRejection(rejection: ChangeRejection): Rejection {
  switch (rejection) {
    case "not-leader":
      return rejected("busy", "the node is no longer the leader");
    case "change-under-way":
      return rejected("busy", "another membership change is in progress");
    case "not-settled":
      return rejected("busy", "the leader was elected only a moment ago");
    case "transferring":
      return rejected("busy", "a leadership transfer is in progress");
    case "no-voters":
      return rejected("precondition", "no voter would remain");
    default:
      return assertNever(rejection);
  }
}

function isRejection(outcome: { readonly type: string }): outcome is Rejection {
  return outcome.type === "rejected";
}
