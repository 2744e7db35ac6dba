import { atOnce } from "@hearth/runtime";
import { create } from "@bufbuild/protobuf";
import { blockMetaToWire, type BlockMeta, packBlockMeta, DOWNSAMPLED_KINDS } from "@hearth/block";
import { compareLabels } from "@hearth/labels";
import { FailureClass, JobReportSchema, type PollJobsRequest } from "@hearth/proto/hearth/metastore/v1";
import {
  defaultCompactionSettings,
  type CompactionSettings,
} from "../../src/compaction/compaction-settings.ts";
import { checkCompaction } from "./compaction-invariants.ts";
import type { DeletionRequest } from "../../src/deletions/deletion.ts";
import {
  type CommandEnvelope,
  encodeRegistration,
  encodeRequestDeletion,
  STATE_VERSION,
} from "../../src/state/command-codec.ts";
import { type CommandResult, MetastoreState } from "../../src/state/metastore-state.ts";
import { encodeState, StateDecoder } from "../../src/state/snapshot-codec.ts";
import { queryLabels, queryMetadata } from "../../src/state/metadata-query.ts";
import { START_MS } from "./blocks.ts";
import { deletionRequest } from "./deletions.ts";
import { type AppliedPoll, applyDecisions, applyPoll, dropsOf, pollOf } from "./planned-commands.ts";
import type { Now } from "../../src/block-index/now.ts";
import type { Decision, DecisionsRecorded } from "../../src/compaction/decision.ts";
import { envelopeAt } from "../../src/leader/proposals/command-proposer.ts";
import { planRollups, type RollupPlan } from "../../src/planning/due-rollups.ts";
import { planPastDayJobs } from "../../src/planning/past-day-jobs.ts";
import { expiredBlocks } from "../../src/planning/expiry.ts";

/**
 * A test harness for deletions. It applies commands directly to a metastore state, plays the role
 * of a single compaction worker, and checks the compaction invariants after every command.
 */
export class DeletingState {
  state = new MetastoreState();
  /**
   * The timestamp given to each command. Its initial value is one day later than the data in the
   * test blocks.
   */
  nowMs = START_MS + 24 * 3_600_000;
  /** How far the wall clock is ahead of the log time, which is `nowMs`. */
  clockOffsetMs = 0;
  readonly settings: CompactionSettings;

  constructor(settings: Partial<CompactionSettings> = {}) {
    // With the default settings, a day-old block is compacted on its own if it has no other blocks
    // to merge with. We disable this behavior because the extra jobs would interfere with the
    // tests.
    this.settings = { ...defaultCompactionSettings, loneAgeMs: 0, ...settings };
  }

  register(...blocks: readonly BlockMeta[]): void {
    const { forgottenCount } = this.state.compaction.tombstones.watermarks;
    this.apply(
      encodeRegistration({ packedBlocks: blocks.map(packBlockMeta), forgottenCount }, this.envelope),
    );
  }

  /** Registers blocks in spite of their tombstones, as a rebuild does. */
  revive(...blocks: readonly BlockMeta[]): CommandResult {
    const { forgottenCount } = this.state.compaction.tombstones.watermarks;
    const packedBlocks = blocks.map(packBlockMeta);
    return this.apply(encodeRegistration({ packedBlocks, forgottenCount, isRestored: true }, this.envelope));
  }

  request(sketch: Partial<DeletionRequest> = {}): CommandResult {
    return this.apply(encodeRequestDeletion(deletionRequest(sketch), this.envelope));
  }

  /**
   * Requests a deletion and returns the number assigned to it.
   *
   * @throws if the request is rejected.
   */
  delete(sketch: Partial<DeletionRequest> = {}): number {
    const result = this.request(sketch);
    if (result.type !== "deletion-requested") throw new Error(JSON.stringify(result));
    return result.number;
  }

  poll(sketch: Partial<Omit<PollJobsRequest, "$typeName" | "$unknown">> = {}): AppliedPoll {
    const poll = pollOf({ worker: "w", jobCapacity: 100, ...sketch }, this.settings);
    return applyPoll(this.state, poll, this.now, this);
  }

  record(decisions: readonly Decision[]): DecisionsRecorded {
    return applyDecisions(this, decisions, this.now);
  }

  /** Reports a job as done. */
  finish(
    claim: { readonly job: number; readonly token: number },
    outputs: readonly BlockMeta[],
    deletedRows: Readonly<Record<string, number>> = {},
    summedRows = 0,
  ): AppliedPoll {
    const report = {
      $typeName: "hearth.metastore.v1.JobReport" as const,
      claim: {
        $typeName: "hearth.metastore.v1.JobClaim" as const,
        job: BigInt(claim.job),
        token: BigInt(claim.token),
      },
      outcome: {
        case: "compacted" as const,
        value: {
          $typeName: "hearth.metastore.v1.JobCompacted" as const,
          outputs: outputs.map((one) => blockMetaToWire(one)),
          duplicateRows: 0n,
          deletedRows: Object.entries(deletedRows).map(([tenant, rows]) => ({
            $typeName: "hearth.metastore.v1.TenantRows" as const,
            tenant,
            rows: BigInt(rows),
          })),
          summedRows: BigInt(summedRows),
        },
      },
    };
    return this.poll({ reports: [report], jobCapacity: 0 });
  }

  /**
   * Plans the jobs that downsample the blocks of tenant "acme". Only days that
   * ended before `beforeMs` are eligible.
   */
  planPastDays(beforeMs: number, resolution = "5m"): { jobCount: number; isComplete: boolean } {
    const cutoffs = [
      { tenant: "acme", kind: DOWNSAMPLED_KINDS.find(({ name }) => name === resolution)!, beforeMs },
    ];
    const plan = { cutoffs, maxJobs: 10, maxBlocks: 10, maxBytes: 1e9 };
    const { decisions, isComplete } = planPastDayJobs(this.state, plan);
    return { jobCount: decisions.length - this.record(decisions).skipped.length, isComplete };
  }

  planRollups(sketch: Partial<RollupPlan> = {}): void {
    const plan = { nowMs: this.now.wallMs, minBytes: 1, expiryMsOf: () => 0, ...sketch };
    this.record(atOnce(planRollups(this.state, plan)));
  }

  expire(beforeMs: number): { blockCount: number } {
    const blocks = atOnce(
      expiredBlocks(this.state.index, {
        cutoffs: new Map([["acme", beforeMs]]),
        maxBlocks: 100,
      }),
    );
    return { blockCount: blocks.length - this.record(dropsOf(blocks, "expired")).skipped.length };
  }

  /** Reports a job as failed. */
  fail(
    claim: { readonly job: number; readonly token: number },
    failureClass: FailureClass = FailureClass.BAD_INPUT,
    faults: { block: string }[] = [],
  ): AppliedPoll {
    const reports = [
      create(JobReportSchema, {
        claim: { job: BigInt(claim.job), token: BigInt(claim.token) },
        outcome: { case: "failed", value: { reason: "it failed", failureClass, faults } },
      }),
    ];
    return this.poll({ reports, jobCapacity: 0 });
  }

  /** Simulates a restart by writing the state to a snapshot and restoring it from there. */
  restart(): void {
    const decoder = new StateDecoder();
    for (const frame of encodeState(this.state.capture())) decoder.add(frame);
    this.state = decoder.finish();
  }

  /**
   * Advances the time until all tombstones are due, then claims the object removal jobs and reports
   * them as done.
   */
  removeObjects(): void {
    this.nowMs += this.settings.tombstoneDelayMs;
    for (const { job, token } of this.poll().assigned) {
      const claim = {
        $typeName: "hearth.metastore.v1.JobClaim" as const,
        job: BigInt(job),
        token: BigInt(token),
      };
      const deleted = { $typeName: "hearth.metastore.v1.JobDeleted" as const };
      const outcome = { case: "deleted" as const, value: deleted };
      const report = { $typeName: "hearth.metastore.v1.JobReport" as const, claim, outcome };
      if (this.state.compaction.jobs.get(job)?.type === "removal")
        this.poll({ reports: [report], jobCapacity: 0 });
    }
  }

  /**
   * Lists the tenant's datasets that are visible to queries. Each entry is a service name followed
   * by the zero-based numbers of the deletions that apply to it. For example, `shop-0-2` means that
   * the first and third deletions apply to service "shop".
   */
  visible(tenant = "acme"): string[] {
    const { index, deletions } = this.state;
    const query = { tenants: [tenant], startMs: 0, endMs: Infinity, predicates: [] };
    return atOnce(queryMetadata(index, deletions.scopes, query)).flatMap((block) => {
      const numbers = block.deletions.map(({ number }) => number - this.firstNumber);
      return block.read().datasets.map(({ service }) => [service, ...numbers].join("-"));
    });
  }

  /** The number that was assigned to the earliest deletion in this state. */
  get firstNumber(): number {
    return Math.min(...Array.from(this.state.deletions.table.all(), ({ number }) => number));
  }

  labels(tenant = "acme") {
    const { index, deletions } = this.state;
    const query = { tenants: [tenant], startMs: 0, endMs: Infinity, predicates: [] };
    const labelNames = ["service_name", "__profile_type__"];
    const result = atOnce(queryLabels(index, deletions.scopes, { ...query, labelNames }));
    return { ...result, labelSets: result.labelSets.toSorted(compareLabels) };
  }

  apply(command: Uint8Array): CommandResult {
    const result = this.state.apply(command);
    const problems = checkCompaction(this.state.index, this.state);
    if (problems.length > 0) throw new Error(problems.join("; "));
    return result;
  }

  get now(): Now {
    return { logMs: this.nowMs, wallMs: this.nowMs + this.clockOffsetMs };
  }

  get envelope(): CommandEnvelope {
    return envelopeAt(this.now, STATE_VERSION);
  }
}
