import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { PollJobsRequestSchema } from "@hearth/proto/hearth/metastore/v1";
import type { Now } from "../../src/block-index/now.ts";
import { defaultCompactionSettings } from "../../src/compaction/compaction-settings.ts";
import type { Decision, DecisionsRecorded, DropCause } from "../../src/compaction/decision.ts";
import { envelopeAt } from "../../src/leader/proposals/command-proposer.ts";
import { JobScheduler } from "../../src/planning/job-scheduler.ts";
import {
  planReports,
  pollResult,
  type Poll,
  type PollResult,
  validatePoll,
} from "../../src/planning/plan-reports.ts";
import { encodeDecisions, STATE_VERSION } from "../../src/state/command-codec.ts";
import type { MetastoreState } from "../../src/state/metastore-state.ts";

/** Applies commands: either a state, or a harness that watches what is applied to one. */
type Log = Pick<MetastoreState, "apply">;

export type AppliedPoll = PollResult & Pick<DecisionsRecorded, "deletionsDone">;

/** Returns a moment at which the log time equals the wall clock. */
export function nowAt(ms: number): Now {
  return { logMs: ms, wallMs: ms };
}

export function pollOf(
  request: MessageInitShape<typeof PollJobsRequestSchema>,
  settings = defaultCompactionSettings,
): Poll {
  return validatePoll(create(PollJobsRequestSchema, request), settings);
}

/** Plans a poll and applies its commands, as the leader does. The first may be empty. */
export function applyPoll(state: MetastoreState, poll: Poll, now: Now, log: Log = state): AppliedPoll {
  const plan = planReports(state, poll, now);
  const { skipped, deletionsDone } = applyDecisions(log, plan.decisions, now);
  const assignments = new JobScheduler(state, poll, now).assignJobs();
  const later = assignments.length > 0 ? applyDecisions(log, assignments, now).deletionsDone : [];
  return { ...pollResult(state, poll, plan, skipped), deletionsDone: [...deletionsDone, ...later] };
}

/** @throws if the command is rejected. */
export function applyDecisions(log: Log, decisions: readonly Decision[], now: Now): DecisionsRecorded {
  const result = log.apply(encodeDecisions(decisions, envelopeAt(now, STATE_VERSION)));
  if (result.type !== "decisions-recorded") throw new Error(JSON.stringify(result));
  return result;
}

export function dropsOf(blocks: Iterable<{ readonly id: string }>, cause: DropCause): Decision[] {
  return Array.from(blocks, ({ id }) => ({ type: "drop-block", block: id, cause }));
}
