import { create } from "@bufbuild/protobuf";
import { blockMetaFromWire, blockMetaToWire, type BlockMeta, isBelowMaxLevel } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import {
  FailureClass,
  PollJobsResponseSchema,
  type JobClaim,
  type JobReport,
  type PollJobsRequest,
  type PollJobsResponse,
} from "@hearth/proto/hearth/metastore/v1";
import type { Clock } from "@hearth/runtime";

import type { JobSource } from "../../src/compaction-worker.ts";

/** Fault injected into one poll. */
export interface PollFault {
  /** If set, the poll fails with this error before it reaches the metastore. */
  readonly error?: Error;
  /** If true, the metastore processes the poll, but its response is lost. */
  readonly replyIsLost?: boolean;
  readonly delayMs?: number;
}

interface FakeJob {
  readonly number: number;
  readonly type: "compaction" | "object removal";
  readonly blocks: readonly BlockMeta[];
  token: number;
  /** The name of the worker that holds the job, or undefined if the job is unassigned. */
  holder: string | undefined;
  leaseEndMs: number;
  failureCount: number;
}

export const LEASE_MS = 15_000;
const BLOCKS_IN_A_JOB = 4;

/**
 * A simple model of the metastore's role in compaction. Each job that it assigns merges up to four
 * blocks with the same tenant and level. Blocks are compacted until they reach level 3.
 */
export class FakeMetastore implements JobSource {
  readonly index = new Map<string, BlockMeta>();
  readonly jobs = new Map<number, FakeJob>();
  readonly quarantined = new Set<string>();
  readonly requests: PollJobsRequest[] = [];
  /** The job reports that this fake metastore has accepted. */
  readonly taken: JobReport[] = [];
  readonly #clock: Clock;
  readonly #plan: (request: PollJobsRequest) => PollFault;
  readonly #waiting: { readonly outcome: JobReport["outcome"]["case"]; readonly resolve: () => void }[] = [];
  #jobCount = 0;

  constructor(clock: Clock, plan: (request: PollJobsRequest) => PollFault = () => ({})) {
    this.#clock = clock;
    this.#plan = plan;
  }

  register(...blocks: readonly BlockMeta[]): void {
    for (const block of blocks) this.index.set(block.id, block);
  }

  addJob(type: FakeJob["type"], blocks: readonly BlockMeta[]): void {
    const number = ++this.#jobCount;
    this.jobs.set(number, {
      number,
      type,
      blocks,
      token: 0,
      holder: undefined,
      leaseEndMs: 0,
      failureCount: 0,
    });
  }

  /**
   * Resolves when the metastore accepts a report with the given outcome. Call this method before
   * the report can arrive.
   */
  whenTaken(outcome: JobReport["outcome"]["case"]): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push({ outcome, resolve });
    return promise;
  }

  /** Revokes all claims, so that all jobs can be assigned again. */
  revokeAll(): void {
    for (const job of this.jobs.values()) job.holder = undefined;
  }

  /**
   * Assigns all unassigned jobs to an imaginary second worker, which holds them until their leases
   * expire.
   */
  giveAway(): void {
    for (const job of this.jobs.values()) if (job.holder === undefined) this.#assign(job, "another worker");
  }

  async pollJobs(request: PollJobsRequest, signal: AbortSignal): Promise<PollJobsResponse> {
    const fault = this.#plan(request);
    this.requests.push(request);
    if (fault.delayMs !== undefined) await this.#clock.sleep(fault.delayMs, signal);
    if (fault.error) throw fault.error;
    const response = this.#respond(request);
    if (fault.replyIsLost) throw new UnavailableError("connection lost");
    return response;
  }

  #respond({ worker, jobCapacity, held, reports }: PollJobsRequest): PollJobsResponse {
    this.#endLeases();
    const rejections = reports.flatMap((report) => this.#take(worker, report));
    const revoked = held.filter((claim) => this.#find(worker, claim) === undefined);
    for (const claim of held) {
      const job = this.#find(worker, claim);
      if (job) job.leaseEndMs = this.#clock.nowMs() + LEASE_MS;
    }
    const named = new Set(held.map(({ job }) => Number(job)));
    const offered = this.#heldBy(worker).filter(({ number }) => !named.has(number));
    const assigned = this.#assignNew(worker, jobCapacity);
    const jobs = [...offered, ...assigned];
    return create(PollJobsResponseSchema, {
      compactions: jobs.filter(({ type }) => type === "compaction").map(compactionOf),
      deletions: jobs.filter(({ type }) => type === "object removal").map(objectRemovalOf),
      revoked,
      rejections,
      leaseMs: BigInt(LEASE_MS),
    });
  }

  #endLeases(): void {
    for (const job of this.jobs.values()) {
      if (job.holder !== undefined && job.leaseEndMs < this.#clock.nowMs()) job.holder = undefined;
    }
  }

  #take(worker: string, report: JobReport): { claim: JobClaim; reason: string }[] {
    const claim = report.claim!;
    const job = this.#find(worker, claim);
    if (job === undefined) return [{ claim, reason: "no such claim" }];
    this.taken.push(report);
    const { outcome } = report;
    for (const waiter of this.#waiting) if (waiter.outcome === outcome.case) waiter.resolve();
    const isTransient = outcome.case === "failed" && outcome.value.failureClass === FailureClass.TRANSIENT;
    if (outcome.case === "returned" || isTransient) job.holder = undefined;
    else this.jobs.delete(job.number);
    if (outcome.case === "compacted") this.#replace(job, outcome.value.outputs.map(blockMetaFromWire));
    if (outcome.case === "failed") {
      for (const { block } of outcome.value.faults) this.quarantined.add(block);
    }
    return [];
  }

  #replace(job: FakeJob, outputs: readonly BlockMeta[]): void {
    for (const { id } of job.blocks) this.index.delete(id);
    this.register(...outputs);
    this.addJob("object removal", job.blocks);
  }

  #find(worker: string, { job, token }: JobClaim): FakeJob | undefined {
    const known = this.jobs.get(Number(job));
    return known?.holder === worker && BigInt(known.token) === token ? known : undefined;
  }

  #heldBy(worker: string): FakeJob[] {
    return [...this.jobs.values()].filter(({ holder }) => holder === worker);
  }

  #assignNew(worker: string, jobCapacity: number): FakeJob[] {
    this.#planJobs();
    const assigned: FakeJob[] = [];
    for (const job of this.jobs.values()) {
      if (job.holder !== undefined || assigned.length >= jobCapacity) continue;
      this.#assign(job, worker);
      assigned.push(job);
    }
    return assigned;
  }

  #assign(job: FakeJob, worker: string): void {
    job.holder = worker;
    job.token++;
    job.leaseEndMs = this.#clock.nowMs() + LEASE_MS;
  }

  #planJobs(): void {
    const inJobs = new Set([...this.jobs.values()].flatMap(({ blocks }) => blocks.map(({ id }) => id)));
    const queues = Map.groupBy(
      [...this.index.values()].filter(
        ({ id, kind }) => isBelowMaxLevel(kind) && !inJobs.has(id) && !this.quarantined.has(id),
      ),
      ({ tenant, shard, kind }) => `${shard}/${tenant}/${kind.storedLevel}`,
    );
    for (const queue of queues.values()) {
      const sorted = queue.sort((a, b) => (a.id < b.id ? -1 : 1));
      for (let at = 0; at + 2 <= sorted.length; at += BLOCKS_IN_A_JOB) {
        this.addJob("compaction", sorted.slice(at, at + BLOCKS_IN_A_JOB));
      }
    }
  }
}

function compactionOf({ number, token, blocks }: FakeJob) {
  const { shard, kind } = blocks[0]!;
  return {
    claim: claimOf(number, token),
    shard,
    level: kind.storedLevel,
    sources: blocks.map(blockMetaToWire),
  };
}

function objectRemovalOf({ number, token, blocks }: FakeJob) {
  const objects = blocks.map(({ id, tenant, shard, kind }) => ({
    block: id,
    tenant,
    shard,
    level: kind.storedLevel,
  }));
  return { claim: claimOf(number, token), objects };
}

function claimOf(job: number, token: number): { job: bigint; token: bigint } {
  return { job: BigInt(job), token: BigInt(token) };
}
