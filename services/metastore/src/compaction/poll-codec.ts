import { create } from "@bufbuild/protobuf";
import {
  CompactionLevelSchema,
  CompactionSettingsSchema,
  type CompactionSettings as WireSettings,
  FailureClass,
  type JobClaim as WireClaim,
  type JobReport as WireReport,
  type PollJobsCommand,
  SourceFaultKind,
} from "@hearth/proto/hearth/metastore/v1";
import { checkWireBlock } from "../block-index/check-wire-block.ts";
import { MAX_LEVEL, type CompactionSettings } from "./compaction-settings.ts";
import type { JobClaim } from "./job-table.ts";
import type { JobOutcome, JobReport, Poll } from "./poll.ts";

const MAX_NAME_LENGTH = 256;
const MAX_REASON_LENGTH = 1_000;
/**
 * A sanity limit for the counts in a poll, such as its job capacity. It is far above any realistic
 * value.
 */
const MAX_COUNT = 100_000;

const BLAMELESS_CLASSES = new Map<FailureClass, "transient" | "too_large">([
  [FailureClass.TRANSIENT, "transient"],
  [FailureClass.TOO_LARGE, "too_large"],
]);

/**
 * Decodes and validates a poll command from the log.
 *
 * @returns the poll, or an error message if the command is invalid.
 */
export function pollFromWire({ request, settings }: PollJobsCommand): Poll | string {
  if (!request || !settings) return "the poll is incomplete";
  if (request.worker === "" || request.worker.length > MAX_NAME_LENGTH)
    return "the worker's name is empty or too long";
  const plan = settingsFromWire(settings);
  if (!plan) return "the compaction settings are out of range";
  const held = request.held.map(claimFromWire);
  const reports = request.reports.map(reportFromWire);
  const jobMemoryBytes = Number(request.jobMemoryBytes);
  if (held.includes(undefined) || reports.includes(undefined) || !Number.isSafeInteger(jobMemoryBytes)) {
    return "the poll has a number out of range";
  }
  return {
    worker: request.worker,
    jobCapacity: Math.min(request.jobCapacity, MAX_COUNT),
    jobMemoryBytes,
    held: held.filter((claim) => claim !== undefined),
    reports: reports.filter((report) => report !== undefined),
    settings: plan,
  };
}

export function settingsToWire(settings: CompactionSettings): WireSettings {
  return create(CompactionSettingsSchema, {
    levels: settings.levels.map(({ maxBlocks, maxBytes, maxAgeMs }) =>
      create(CompactionLevelSchema, { maxBlocks, maxBytes: BigInt(maxBytes), maxAgeMs: BigInt(maxAgeMs) }),
    ),
    leaseMs: BigInt(settings.leaseMs),
    maxFailures: settings.maxFailures,
    tombstoneDelayMs: BigInt(settings.tombstoneDelayMs),
    deletionBatch: settings.removalBatch,
    rewriteDelayMs: BigInt(settings.rewriteDelayMs),
    deletionKeepMs: BigInt(settings.deletionKeepMs),
    loneAgeMs: BigInt(settings.loneAgeMs),
  });
}

function settingsFromWire(wire: WireSettings): CompactionSettings | undefined {
  const levels = wire.levels.map((level) => ({
    maxBlocks: level.maxBlocks,
    maxBytes: Number(level.maxBytes),
    maxAgeMs: Number(level.maxAgeMs),
  }));
  const settings = {
    levels,
    leaseMs: Number(wire.leaseMs),
    maxFailures: wire.maxFailures,
    tombstoneDelayMs: Number(wire.tombstoneDelayMs),
    removalBatch: wire.deletionBatch,
    rewriteDelayMs: Number(wire.rewriteDelayMs),
    deletionKeepMs: Number(wire.deletionKeepMs),
    loneAgeMs: Number(wire.loneAgeMs),
  };
  const { leaseMs, maxFailures, tombstoneDelayMs, removalBatch, rewriteDelayMs, deletionKeepMs, loneAgeMs } =
    settings;
  const isValid =
    levels.length === MAX_LEVEL &&
    levels.every((level) => isCount(level.maxBlocks) && isSafe(level.maxBytes) && isSafe(level.maxAgeMs)) &&
    isSafe(leaseMs) &&
    isCount(maxFailures) &&
    isSafe(tombstoneDelayMs) &&
    isSafe(rewriteDelayMs) &&
    isSafe(deletionKeepMs) &&
    isSafe(loneAgeMs) &&
    isCount(removalBatch);
  return isValid ? settings : undefined;
}

function reportFromWire({ claim, outcome }: WireReport): JobReport | undefined {
  const read = claim && claimFromWire(claim);
  const result = outcomeFromWire(outcome);
  return read && result && { claim: read, outcome: result };
}

function outcomeFromWire(outcome: WireReport["outcome"]): JobOutcome | undefined {
  switch (outcome.case) {
    case "compacted": {
      const repeatedRows = Number(outcome.value.repeatedRows);
      const summedRows = Number(outcome.value.summedRows);
      const deletedRows = new Map(
        outcome.value.deletedRows.map(({ tenant, rows }) => [tenant, Number(rows)] as const),
      );
      if (![repeatedRows, summedRows, ...deletedRows.values()].every(isSafe)) return undefined;
      const outputs = outcome.value.outputs.map(checkWireBlock);
      return { type: "compacted", outputs, repeatedRows, deletedRows, summedRows };
    }
    case "failed": {
      const faults = outcome.value.faults.map(({ block, kind, reason }) => ({
        block,
        reason: shortened(kind === SourceFaultKind.MISSING ? `its object is missing: ${reason}` : reason),
      }));
      const failureClass = BLAMELESS_CLASSES.get(outcome.value.failureClass) ?? "bad_input";
      return { type: "failed", failureClass, reason: shortened(outcome.value.reason), faults };
    }
    case "deleted":
      return { type: "removed" };
    case "returned":
      return { type: "returned" };
    default:
      return undefined;
  }
}

/** Decodes a job claim. Returns undefined if the job number or the token is out of range. */
export function claimFromWire({ job, token }: WireClaim): JobClaim | undefined {
  const claim = { job: Number(job), token: Number(token) };
  return isSafe(claim.job) && isSafe(claim.token) ? claim : undefined;
}

function shortened(reason: string): string {
  return reason.slice(0, MAX_REASON_LENGTH).toWellFormed();
}

function isCount(value: number): boolean {
  return value >= 1 && value <= MAX_COUNT;
}

function isSafe(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}
