import { type BlockMeta, blockMetaFromWire, packBlockMeta } from "@hearth/block";
import { BLOCKS_PREFIX, blockObjectKey, DEAD_LETTERS_PREFIX, SEGMENTS_PREFIX } from "@hearth/object-store";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import type { PollJobsRequest, PollJobsResponse } from "@hearth/proto/hearth/metastore/v1";
import type { Stepwise } from "@hearth/runtime";

import {
  checkBlocks,
  LOOKUP_ATTEMPTS,
  mustBeLookedUp,
  OBJECT_GONE,
  type Registration,
  type ValidBlock,
} from "../../services/metastore/src/leader/proposals/block-registry.ts";
import { isSettled } from "../../services/metastore/src/recovery/catch-up/dead-letters.ts";
import type { DeletionRequest } from "../../services/metastore/src/deletions/deletion.ts";
import {
  encodeRegistration,
  encodeRequestDeletion,
  encodeDecisions,
} from "../../services/metastore/src/state/command-codec.ts";
import type { BlockRejection, MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import { type MatchingBlock, queryMetadata } from "../../services/metastore/src/state/metadata-query.ts";
import { pollResponse } from "../../services/metastore/src/leader/job-broker.ts";
import { IN_DOUBT, type Bucket } from "./bucket.ts";
import type { MetaNode } from "./node.ts";
import type { ReplicatedLog } from "./replicated-log.ts";
import { wait, type Steps } from "./steps.ts";
import type { World } from "./world.ts";
import type { Decision, DecisionsRecorded } from "../../services/metastore/src/compaction/decision.ts";
import { JobScheduler } from "../../services/metastore/src/planning/job-scheduler.ts";
import type { Now } from "../../services/metastore/src/block-index/now.ts";
import {
  type Poll,
  type PollResult,
  validatePoll,
  type ReportPlan,
  planReports,
  pollResult,
} from "../../services/metastore/src/planning/plan-reports.ts";

/**
 * The result of a call, as seen by the client. If the result is `unavailable`, the client cannot
 * tell whether the call took effect.
 */
export type RpcResult<T> =
  | { readonly type: "responded"; readonly value: T }
  | { readonly type: "unavailable" };

/** Sees what the leader plans for a worker, and what it tells the worker. */
export interface PollObserver {
  planned(state: MetastoreState, assignments: readonly Decision[], now: Now): void;
  polled(state: MetastoreState, poll: Poll, plan: ReportPlan, result: PollResult): void;
}

const UNAVAILABLE = { type: "unavailable" } as const;
const LETTERS_AT_ONCE = 64;
const MAX_STALL_MS = 30 * 60_000;

/**
 * Simulates the metastore's RPC services, and the network between the metastore and its clients.
 */
export class Metastore {
  readonly #world: World;
  readonly #log: ReplicatedLog;
  readonly #bucket: Bucket;
  readonly #checker: PollObserver;

  constructor(world: World, log: ReplicatedLog, bucket: Bucket, checker: PollObserver) {
    this.#checker = checker;
    this.#world = world;
    this.#log = log;
    this.#bucket = bucket;
  }

  /** Calls the current leader. Requests and responses can get lost. */
  *call<T>(serve: (node: MetaNode) => Steps<RpcResult<T>>): Steps<RpcResult<T>> {
    const { queue, streams, swarm } = this.#world;
    const { net } = streams;
    return yield* wait<RpcResult<T>>((resume) => {
      let hasResponded = false;
      const respond = (value: RpcResult<T>): void => {
        if (hasResponded) return;
        hasResponded = true;
        resume(value);
      };
      const lossRate = this.#world.isRough ? swarm.rpcLossRate : 0;
      queue.after(swarm.rpcTimeoutMs, () => respond(UNAVAILABLE));
      if (net.chance(lossRate / 2)) return;
      queue.after(net.exponential(swarm.rpcDelayMs), () => {
        const node = this.#log.leader;
        if (!node?.canLead) return;
        node.machine.run(serve(node), (value) => {
          if (net.chance(lossRate / 2)) this.#world.trace(() => `${node.name}: a response is lost`);
          else queue.after(net.exponential(swarm.rpcDelayMs), () => respond(value));
        });
      });
    });
  }

  /** Registers blocks, simulating the production `BlockRegistry`. */
  *addBlocks(
    node: MetaNode,
    request: Pick<Registration, "packedBlocks">,
  ): Steps<RpcResult<readonly BlockRejection[]>> {
    const { valid, rejections } = checkBlocks(request.packedBlocks);
    for (let left = valid, attempt = 1; left.length > 0; attempt++) {
      const rejected = attempt > LOOKUP_ATTEMPTS ? undefined : yield* this.#attempt(node, left);
      if (!rejected) return UNAVAILABLE;
      const again = new Set(
        rejected.flatMap(({ block, cause }) => (cause === "stale-lookup" ? [block] : [])),
      );
      if (again.size > 0) this.#world.seen.note("lookup overtaken by a removal");
      rejections.push(...rejected.filter(({ cause }) => cause !== "stale-lookup"));
      left = left.filter(({ block }) => again.has(block.id));
    }
    return { type: "responded", value: rejections };
  }

  /** Returns undefined if the outcome is unknown. */
  *#attempt(node: MetaNode, valid: readonly ValidBlock[]): Steps<BlockRejection[] | undefined> {
    const { seen } = this.#world;
    const { state } = node;
    const { watermarks } = state.compaction.tombstones;
    const { forgottenCount } = watermarks;
    const facts = { wallMs: node.clock.nowMs(), isRestored: false };
    const gone = new Set<string>();
    for (const { block } of valid.filter((one) => mustBeLookedUp(one.block, state, facts))) {
      const object = yield* this.#bucket.retried(() => this.#bucket.get(keyOf(block)));
      if (object === IN_DOUBT) return undefined;
      if (!object) {
        seen.note("late registration found no object");
        gone.add(block.id);
      }
      if (watermarks.covers(block))
        seen.note(
          object ? "block below a watermark had its object" : "block below a watermark had no object",
        );
    }
    const rejections = Array.from(gone, (block) => ({ block, ...OBJECT_GONE }));
    const blocks = valid.filter(({ block }) => !gone.has(block.id));
    if (blocks.length === 0) return rejections;
    const ids = blocks.map(({ block }) => block.id);
    yield* this.#stall(node, ids);
    const proposed = yield* this.#log.propose(node, { type: "blocks", ids }, (envelope) =>
      encodeRegistration({ packedBlocks: blocks.map(({ packed }) => packed), forgottenCount }, envelope),
    );
    if (proposed.type !== "applied") return undefined;
    if (proposed.result.type !== "blocks-added")
      throw new Error(`unexpected result of a registration: type=${proposed.result.type}`);
    return [...rejections, ...proposed.result.rejections];
  }

  /**
   * Holds up a retried registration between the lookups and the proposal, so that the block's
   * object can be removed in between. Only watermarks are safe against a delay of any length.
   */
  *#stall({ state }: MetaNode, ids: readonly string[]): Steps<void> {
    const { isRough, queue, streams, swarm } = this.#world;
    const isRetry = ids.some((id) => state.compaction.tombstones.has(id));
    if (!isRough || !isRetry || !streams.net.chance(swarm.stallRate)) return;
    yield* wait<void>((resume) => queue.after(streams.net.between(0, MAX_STALL_MS), resume));
  }

  /** Handles a worker's poll for jobs, simulating the production `JobBroker`. */
  *pollJobs(node: MetaNode, request: PollJobsRequest): Steps<RpcResult<PollJobsResponse>> {
    const { compaction } = this.#world.swarm;
    const poll = validatePoll(request, compaction);
    const plan = planReports(node.state, poll, this.#log.now(node));
    // Rebuilds run only in the second half of a seed. Here, a faulty block stays in quarantine.
    const decisions = plan.decisions.filter(({ type }) => type !== "request-rebuild");
    const reported = yield* this.#record(node, poll.worker, decisions);
    if (!reported) return UNAVAILABLE;
    // Unlike the broker, we let workers race for the same jobs, so that decisions go stale.
    const assignments = new JobScheduler(node.state, poll, this.#log.now(node)).assignJobs();
    this.#checker.planned(node.state, assignments, this.#log.now(node));
    if (assignments.length > 0 && !(yield* this.#record(node, poll.worker, assignments))) return UNAVAILABLE;
    const result = pollResult(node.state, poll, plan, reported.skipped);
    this.#checker.polled(node.state, poll, plan, result);
    if (assignments.length === 0 && result.assigned.length > 0)
      this.#world.seen.note("job sent again after its response was lost");
    return { type: "responded", value: pollResponse(result, node.state, compaction.leaseMs) };
  }

  /** Returns undefined if the outcome is unknown. */
  *#record(
    node: MetaNode,
    worker: string,
    decisions: readonly Decision[],
  ): Steps<DecisionsRecorded | undefined> {
    const proposed = yield* this.#log.propose(node, { type: "poll", worker, decisions }, (envelope) =>
      encodeDecisions(decisions, envelope),
    );
    if (proposed.type !== "applied") return undefined;
    if (proposed.result.type !== "decisions-recorded") throw new Error(JSON.stringify(proposed.result));
    return proposed.result;
  }

  /**
   * Handles a deletion request, simulating the production `DeletionRegistry`.
   *
   * @returns the number assigned to the deletion, or undefined if the request was rejected because
   *   of a limit.
   */
  *requestDeletion(node: MetaNode, request: DeletionRequest): Steps<RpcResult<number | undefined>> {
    const proposed = yield* this.#log.propose(node, { type: "deletion" }, (envelope) =>
      encodeRequestDeletion(request, envelope),
    );
    if (proposed.type !== "applied") return UNAVAILABLE;
    const { result } = proposed;
    return { type: "responded", value: result.type === "deletion-requested" ? result.number : undefined };
  }

  /**
   * Waits for the node to apply every entry committed so far, and then starts a query for the
   * tenant's blocks. The caller runs its steps, so that they can take longer than a call may.
   */
  *blocksOf(node: MetaNode, tenant: string): Steps<RpcResult<Stepwise<MatchingBlock[]>>> {
    const { committed } = this.#log;
    const { queue, swarm } = this.#world;
    for (let attempt = 0; node.applied < committed; attempt++) {
      if (attempt === 10) return UNAVAILABLE;
      yield* wait<void>((resume) => queue.after(swarm.applyLagMs, resume));
    }
    const query = { tenants: [tenant], startMs: 0, endMs: Infinity, predicates: [] };
    const { index, deletions } = node.state;
    return { type: "responded", value: queryMetadata(index, deletions.scopes, query) };
  }

  /**
   * Periodically scans the bucket for dead letters and registers their segments, but only while
   * `node` is the leader. This simulates the production `DeadLetters`.
   */
  *recoverUntilCrash(node: MetaNode): Steps<void> {
    for (;;) {
      if (this.#log.leader === node) yield* this.#recover(node);
      yield* wait<void>((resume) => this.#world.queue.after(this.#world.swarm.deadLetterIntervalMs, resume));
    }
  }

  *#recover(node: MetaNode): Steps<void> {
    const keys = yield* this.#bucket.list(DEAD_LETTERS_PREFIX);
    if (keys === IN_DOUBT) return;
    for (let at = 0; at < keys.length; at += LETTERS_AT_ONCE) {
      const isDone = yield* this.#registerLetters(node, keys.slice(at, at + LETTERS_AT_ONCE));
      if (!isDone) return;
    }
  }

  /**
   * Registers the segments in a batch of dead letters, and deletes the letters that are no longer
   * needed.
   *
   * @returns false if a read or the registration failed. The next recovery pass then starts again
   *   from the beginning.
   */
  *#registerLetters(node: MetaNode, keys: readonly string[]): Steps<boolean> {
    const bucket = this.#bucket;
    const letters: { key: string; block: WireBlockMeta }[] = [];
    for (const key of keys) {
      const letter = yield* bucket.get(key);
      if (letter === IN_DOUBT) return false;
      if (letter?.type === "letter") letters.push({ key, block: letter.block });
    }
    if (letters.length === 0) return true;
    const response = yield* this.addBlocks(node, {
      packedBlocks: letters.map(({ block }) => packBlockMeta(blockMetaFromWire(block))),
    });
    if (response.type === "unavailable") return false;
    const rejected = new Map(response.value.map((rejection) => [rejection.block, rejection]));
    for (const { key, block } of letters) {
      if (!isSettled(rejected.get(block.id))) continue;
      this.#world.seen.note("dead letter registered");
      yield* bucket.delete(key);
    }
    return true;
  }
}

export function keyOf(block: Pick<BlockMeta, "id" | "tenant" | "shard" | "kind">): string {
  return blockObjectKey(block);
}

export function isBlockKey(key: string): boolean {
  return key.startsWith(SEGMENTS_PREFIX) || key.startsWith(BLOCKS_PREFIX);
}
