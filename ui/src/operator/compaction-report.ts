/** Puts the metastore's compaction report into sentences and table cells. */
import { kindOfLevel } from "@hearth/block/block-kind";
import type {
  GetCompactionReportResponse,
  JobStatus,
  LevelReport,
  QuarantinedBlock,
  TenantReport,
} from "@hearth/proto/hearth/metastore/v1";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import type { Json } from "@hearth/reports/text/api";
import { formatBytes, plural } from "@hearth/reports/text/numbers";
import { formatDuration, formatZone } from "@hearth/reports/text/times";

import { BLOCK_COLUMNS, type Column, timeText } from "./columns.ts";
import type { BlockSummary } from "./page-data.ts";

/**
 * The response of `GET /compaction?blocks`. `blocks` describes the quarantined blocks. `logTimeMs`
 * is the time of the metastore's last Raft command, which serves as the current time.
 */
export type Report = Json<GetCompactionReportResponse> & { readonly blocks?: readonly BlockSummary[] };

export function factsOf({ levels = [], jobCount = 0, tombstones, logTimeMs = "0" }: Report): string[] {
  const blockCount = levels.reduce((sum, level) => sum + (level.blockCount ?? 0), 0);
  const sizeBytes = levels.reduce((sum, level) => sum + Number(level.sizeBytes ?? 0), 0);
  return [
    `${plural(blockCount, "block")}, ${formatBytes(sizeBytes)}`,
    plural(jobCount, "job"),
    tombstones?.storedCount
      ? `${plural(tombstones.storedCount, "object")} to remove, ${bytesText(tombstones.storedBytes)}, oldest waiting for ${timeBetween(tombstones.oldestSinceMs, logTimeMs)}`
      : "no objects to remove",
    `as of ${timeText(logTimeMs)} ${formatZone(Number(logTimeMs))}`,
  ];
}

export function warningsOf({ levels = [], jobs = [], jobCount = 0, quarantinedCount }: Report): string[] {
  const workCount = levels.reduce((sum, level) => sum + (level.readyJobCount ?? 0), jobCount);
  const warnings: string[] = [];
  if (workCount > 0 && jobCount === jobs.length && jobs.every(({ worker }) => !worker))
    warnings.push(`There is work for ${plural(workCount, "job")}, but no compaction worker is doing any.`);
  if (quarantinedCount) warnings.push(`Quarantined blocks: ${quarantinedCount}.`);
  return warnings;
}

export function levelColumns({ logTimeMs }: Report): Column<Json<LevelReport>>[] {
  return [
    ["Level", ({ level = 0 }) => `${level}, ${blocksAt(level)}`],
    ["Blocks", (row) => row.blockCount ?? 0, "num"],
    ["Bytes", (row) => bytesText(row.sizeBytes), "num"],
    ["Waiting blocks", (row) => row.waitingBlockCount ?? 0, "num"],
    ["Waiting bytes", (row) => bytesText(row.waitingBytes), "num"],
    ["Queues", (row) => row.queueCount ?? 0, "num"],
    ["Jobs ready", (row) => row.readyJobCount ?? 0, "num"],
    ["Oldest waiting", (row) => row.oldestWaitingMs && timeBetween(row.oldestWaitingMs, logTimeMs), "num"],
  ];
}

export function jobColumns({ logTimeMs }: Report): Column<Json<JobStatus>>[] {
  return [
    ["Job", (job) => job.claim?.job ?? 0],
    ["Work", (job) => (job.isDeletion ? "removes objects" : workOf(job))],
    ["Data", (job) => (job.isDeletion ? "" : dataOf(job))],
    ["Blocks", (job) => job.blockCount, "num"],
    ["Bytes", (job) => (job.isDeletion ? "" : bytesText(job.sizeBytes)), "num"],
    ["Worker", (job) => job.worker ?? whyUnassigned(job, logTimeMs), "prose"],
    ["Lease", (job) => job.worker && `${timeBetween(logTimeMs, job.leaseEndsMs)} left`, "num"],
    ["Failures", (job) => job.failures ?? 0, "num"],
  ];
}

export function quarantineColumns({ logTimeMs, blocks }: Report): Column<Json<QuarantinedBlock>>[] {
  return [
    ["Block", ({ block }) => block?.block],
    ["Data", ({ block }) => `${block?.tenant ?? "several tenants"}, shard ${block?.shard ?? 0}`],
    ["Level", ({ block }) => block?.level ?? 0, "num"],
    ["Reason", ({ reason }) => reason, "prose"],
    ["Quarantined for", ({ sinceMs }) => timeBetween(sinceMs, logTimeMs), "num"],
    ...BLOCK_COLUMNS.map(([title, cell, style]): Column<Json<QuarantinedBlock>> => [
      title,
      (row) => cell(blocks?.find(({ block }) => block === row.block?.block) ?? {}),
      style,
    ]),
  ];
}

export const TENANT_COLUMNS: readonly Column<Json<TenantReport>>[] = [
  ["Tenant", (row) => row.tenant],
  ["Blocks", (row) => row.blockCount ?? 0, "num"],
  ["Bytes", (row) => bytesText(row.sizeBytes), "num"],
  ["Oldest profile", (row) => timeText(row.oldestProfileTimeMs)],
  ["Newest profile", (row) => timeText(row.newestProfileTimeMs)],
  ["Retention", retentionOf],
  ["Expiry starts", (row) => timeText(row.expiryBeginsMs)],
  ["Expiry ends", (row) => timeText(row.expiryEndsMs)],
  ["Downsampling", downsamplingOf, "prose"],
];

/** Says what kind of blocks a compaction level holds. */
function blocksAt(level: number): string {
  const kind = kindOfLevel(level);
  if (kind.type === "downsampled") return `sums per ${formatDuration(kind.resolutionMs)}`;
  if (kind.type === "rollup") return `rollups of ${formatDuration(kind.periodMs)}`;
  return kind.type === "segment" ? "segments" : `${kind.type} blocks`;
}

function workOf({ level = 0, outputLevel }: Json<JobStatus>): string {
  return `merges level ${level}${outputLevel ? ` into ${blocksAt(outputLevel)}` : ""}`;
}

function dataOf({ tenant = "segments", shard = 0, outputLevel = 0 }: Json<JobStatus>): string {
  // A rollup covers all shards.
  return kindOfLevel(outputLevel).type === "rollup" ? tenant : `${tenant}, shard ${shard}`;
}

function whyUnassigned({ setAsideReason, setAsideUntilMs }: Json<JobStatus>, nowMs = "0"): string {
  if (!setAsideReason) return "none";
  const isWaiting = Number(setAsideUntilMs) > Number(nowMs);
  return `set aside ${isWaiting ? `for ${timeBetween(nowMs, setAsideUntilMs)}` : "until a worker is free"}: ${setAsideReason}`;
}

function retentionOf({ retentionMs, retentionBytes }: Json<TenantReport>): string {
  const limits = [retentionMs && settingText(retentionMs), retentionBytes && bytesText(retentionBytes)];
  return limits.filter(Boolean).join(" or ") || "unlimited";
}

function downsamplingOf({ downsampling = [] }: Json<TenantReport>): string {
  return downsampling
    .map(({ level = 0, afterMs, blockCount = 0, sizeBytes }) => {
      const start = afterMs ? `after ${settingText(afterMs)}` : "off";
      return `${blocksAt(level)} ${start}: ${plural(blockCount, "block")}, ${bytesText(sizeBytes)}`;
    })
    .join("; ");
}

function bytesText(bytes = "0"): string {
  return formatBytes(Number(bytes));
}

/** Formats a configured duration, which must not be rounded to whole days. */
function settingText(durationMs: string): string {
  const ms = Number(durationMs);
  return ms > DAY_MS && ms % DAY_MS !== 0 ? `${Number((ms / HOUR_MS).toFixed(1))} h` : formatDuration(ms);
}

function timeBetween(startMs = "0", endMs = "0"): string {
  return formatDuration(Math.max(0, Number(endMs) - Number(startMs)));
}
