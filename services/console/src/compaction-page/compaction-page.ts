import { servicesByTenant } from "@hearth/block/services-by-tenant";
import { formatDuration } from "@hearth/config";
import type { BlockMeta } from "@hearth/proto/hearth/block/v1";
import type {
  GetCompactionReportResponse,
  JobStatus,
  LevelReport,
  QuarantinedBlock,
  TenantReport,
  TenantDownsampling,
} from "@hearth/proto/hearth/metastore/v1";

import { ownersText } from "../corruption-page/corrupt-blocks-page.ts";
import { giveUpForm } from "../corruption-page/give-up-form.ts";
import { escapeHtml } from "../html/escape-html.ts";
import { bytesText, spanText, timeText } from "../html/fact-text.ts";
import { renderPage } from "../html/page-frame.ts";

/**
 * The resolution of each downsampled compaction level. The resolution is the interval over which
 * profiles are summed.
 */
const RESOLUTIONS: ReadonlyMap<number, string> = new Map([
  [5, "5m"],
  [6, "1h"],
]);
/** The compaction level at which a past day's blocks are merged together without downsampling. */
const GATHERED_LEVEL = 4;
/** The period of each level of rollups: blocks that repeat other blocks' profiles, downsampled. */
const PERIODS: Readonly<Record<number, string>> = { 8: "an hour", 9: "four hours", 10: "a day" };
/** The value of the `release` form field that releases all quarantined blocks at once. */
export const RELEASE_ALL = "all";

/**
 * Renders the `/compaction` page, which shows the compaction levels, current jobs, quarantined
 * blocks and each tenant's retention.
 *
 * @param quarantined - the metadata of the quarantined blocks, used to show which tenants and
 *   services are affected.
 */
export function renderCompactionPage(
  report: GetCompactionReportResponse,
  quarantined: readonly BlockMeta[] = [],
  { hasForms } = { hasForms: true },
): string {
  const metas = new Map(quarantined.map((meta) => [meta.id, meta]));
  const nowMs = Number(report.logTimeMs);
  const body = `${summary(report)}
${warnings(report)
  .map((warning) => `<p class="bad">${escapeHtml(warning)}</p>`)
  .join("\n")}
<section><h2>Levels</h2>
${table(
  LEVEL_HEADINGS,
  report.levels.map((level) => levelCells(level, nowMs)),
)}</section>
<section><h2>Jobs</h2>
${list(
  report.jobCount,
  "No jobs are running or waiting for a worker.",
  JOB_HEADINGS,
  report.jobs.map((job) => jobCells(job, nowMs)),
)}</section>
<section><h2>Quarantined blocks</h2>
<p>The objects of these blocks are missing or corrupt. Queries return what is still readable and warn about the rest; compaction skips these blocks. Restore the object, then release the block. Give it up only if there is no copy.</p>
${list(
  report.quarantinedCount,
  "No blocks are quarantined.",
  QUARANTINE_HEADINGS,
  report.quarantined.map((one) => [
    ...quarantineCells(one, nowMs, metas.get(one.block?.block ?? "")),
    `<td>${hasForms ? quarantineForms(one.block?.block ?? "") : ""}</td>`,
  ]),
)}
${hasForms && report.quarantinedCount > 1 ? releaseForm(RELEASE_ALL, `Release all ${report.quarantinedCount}`) : ""}</section>
<section><h2>Retention</h2>
<p>The blocks stored now expire one after another between the two times shown. Downsampling sums up the profiles of each series per 5 minutes or per hour, once their day is as old as shown.</p>
${list(report.tenantCount, "No data is stored.", TENANT_HEADINGS, report.tenants.map(tenantCells))}</section>`;
  return renderPage({ title: "Compaction and retention", body });
}

function summary({ levels, jobCount, tombstones, logTimeMs }: GetCompactionReportResponse): string {
  const blockCount = levels.reduce((sum, level) => sum + level.blockCount, 0);
  const sizeBytes = levels.reduce((sum, level) => sum + Number(level.sizeBytes), 0);
  const facts = [
    `${counted(blockCount, "block")}, ${bytesText(sizeBytes)}`,
    counted(jobCount, "job"),
    tombstones && tombstones.storedCount > 0
      ? `${counted(tombstones.storedCount, "object")} to remove, ${bytesText(Number(tombstones.storedBytes))}, oldest waiting for ${spanText(Number(logTimeMs - tombstones.oldestSinceMs))}`
      : "no objects to remove",
    `as of ${timeText(Number(logTimeMs))} UTC`,
  ];
  return `<p class="facts">${escapeHtml(facts.join(" · "))}</p>`;
}

function warnings({ levels, jobs, jobCount, quarantinedCount }: GetCompactionReportResponse): string[] {
  const readyCount = levels.reduce((sum, level) => sum + level.readyJobCount, 0);
  const isIdle = jobs.every(({ worker }) => worker === "") && jobCount === jobs.length;
  return [
    ...(isIdle && readyCount + jobCount > 0
      ? [`There is work for ${counted(readyCount + jobCount, "job")}, but no compaction worker is doing any.`]
      : []),
    ...(quarantinedCount > 0 ? [`Quarantined blocks: ${quarantinedCount}.`] : []),
  ];
}

const LEVEL_HEADINGS = [
  "Level",
  "Blocks",
  "Bytes",
  "Waiting",
  "Bytes",
  "Queues",
  "Jobs ready",
  "Oldest waiting",
];

function levelCells(level: LevelReport, nowMs: number): string[] {
  const sinceMs = Number(level.oldestWaitingMs);
  return [
    heading(levelName(level.level)),
    number(level.blockCount),
    number(bytesText(Number(level.sizeBytes))),
    number(level.waitingBlockCount),
    number(bytesText(Number(level.waitingBytes))),
    number(level.queueCount),
    number(level.readyJobCount),
    number(sinceMs === 0 ? "" : spanText(nowMs - sinceMs)),
  ];
}

function levelName(level: number): string {
  if (level === 0) return "0, segments";
  if (level === GATHERED_LEVEL) return `${level}, merged by day`;
  if (PERIODS[level]) return `${level}, rollups of ${PERIODS[level]}`;
  const resolution = RESOLUTIONS.get(level);
  return resolution === undefined ? String(level) : `${level}, sums per ${resolution}`;
}

const JOB_HEADINGS = ["Job", "Work", "Data", "Blocks", "Bytes", "Worker", "Lease", "Failures"];

function jobCells(job: JobStatus, nowMs: number): string[] {
  const { claim, isDeletion, tenant, shard, worker } = job;
  const owner = tenant === "" ? "segments" : tenant;
  return [
    heading(String(claim?.job ?? 0n)),
    text(isDeletion ? "removes objects" : workOf(job)),
    text(isDeletion ? "" : PERIODS[job.outputLevel] ? owner : `${owner}, shard ${shard}`),
    number(job.blockCount || ""),
    number(isDeletion ? "" : bytesText(Number(job.sizeBytes))),
    text(worker === "" ? whyUnassigned(job, nowMs) : worker),
    number(worker === "" ? "" : `${spanText(Number(job.leaseEndsMs) - nowMs)} left`),
    number(job.failures),
  ];
}

function whyUnassigned({ setAsideReason, setAsideUntilMs }: JobStatus, nowMs: number): string {
  if (setAsideReason === "") return "none";
  const leftMs = Number(setAsideUntilMs) - nowMs;
  return `set aside ${leftMs > 0 ? `for ${spanText(leftMs)}` : "until a worker is free"}: ${setAsideReason}`;
}

function workOf({ level, outputLevel }: JobStatus): string {
  if (outputLevel === GATHERED_LEVEL) return `merges level ${level} by day`;
  if (PERIODS[outputLevel]) return `builds the rollup of ${PERIODS[outputLevel]}`;
  return outputLevel === 0 ? `merges level ${level}` : `sums level ${level} per ${resolutionOf(outputLevel)}`;
}

function resolutionOf(level: number): string {
  return RESOLUTIONS.get(level) ?? `level ${level}`;
}

const QUARANTINE_HEADINGS = [
  "Block",
  "Data",
  "Level",
  "Reason",
  "Quarantined for",
  "Services",
  "From",
  "Until",
  "Bytes",
  "Actions",
];

function quarantineCells(
  { block, reason, sinceMs }: QuarantinedBlock,
  nowMs: number,
  meta: BlockMeta | undefined,
): string[] {
  const { block: id = "", tenant = "", shard = 0, level = 0 } = block ?? {};
  return [
    heading(id),
    text(`${tenant === "" ? "several tenants" : tenant}, shard ${shard}`),
    number(level),
    text(reason),
    number(spanText(nowMs - Number(sinceMs))),
    text(meta ? ownersText(servicesByTenant(meta)) : ""),
    number(meta ? timeText(Number(meta.minTimeMs)) : ""),
    number(meta ? timeText(Number(meta.maxTimeMs)) : ""),
    number(meta ? bytesText(Number(meta.sizeBytes)) : ""),
  ];
}

function quarantineForms(id: string): string {
  return releaseForm(id, "Release") + giveUpForm(id);
}

const TENANT_HEADINGS = [
  "Tenant",
  "Blocks",
  "Bytes",
  "Oldest profile",
  "Newest profile",
  "Retention",
  "Expiry starts",
  "Expiry ends",
  "Downsampling",
];

function tenantCells(tenant: TenantReport): string[] {
  const isUnlimited = tenant.retentionMs === 0n;
  return [
    heading(tenant.tenant),
    number(tenant.blockCount),
    number(bytesText(Number(tenant.sizeBytes))),
    number(timeText(Number(tenant.oldestProfileTimeMs))),
    number(timeText(Number(tenant.newestProfileTimeMs))),
    number(retentionText(tenant)),
    number(isUnlimited ? "" : timeText(Number(tenant.expiryBeginsMs))),
    number(isUnlimited ? "" : timeText(Number(tenant.expiryEndsMs))),
    text(tenant.downsampling.map(downsamplingText).join("; ")),
  ];
}

function retentionText({ retentionMs, retentionBytes }: TenantReport): string {
  const period = retentionMs > 0n && formatDuration(Number(retentionMs));
  const size = retentionBytes > 0n && bytesText(Number(retentionBytes));
  return [period, size].filter(Boolean).join(" or ") || "unlimited";
}

/** Describes a tier: a level at which the profiles of past days are stored downsampled. */
function downsamplingText({ level, afterMs, blockCount, sizeBytes }: TenantDownsampling): string {
  const start = afterMs === 0n ? "off" : `after ${formatDuration(Number(afterMs))}`;
  return `per ${resolutionOf(level)} ${start}: ${counted(blockCount, "block")}, ${bytesText(Number(sizeBytes))}`;
}

/**
 * Renders `rows` as a table, or shows the text in `none` if there are no rows.
 *
 * @param count - the total number of entries. If it exceeds the number of rows, we add a note that
 *   the list is truncated.
 */
function list(count: number, none: string, headings: readonly string[], rows: readonly string[][]): string {
  if (rows.length === 0) return `<p class="facts">${none}</p>`;
  const rest =
    count > rows.length ? `<p class="facts">Showing the first ${rows.length} of ${count}.</p>` : "";
  return `${table(headings, rows)}${rest}`;
}

function table(headings: readonly string[], rows: readonly string[][]): string {
  const head = headings.map((title) => `<th scope="col">${title}</th>`).join("");
  const lines = rows.map((cells) => `<tr>${cells.join("")}</tr>`).join("\n");
  return `<div class="wide" tabindex="0"><table><thead><tr>${head}</tr></thead>
<tbody>
${lines}
</tbody></table></div>`;
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function heading(content: string): string {
  return `<th scope="row">${escapeHtml(content)}</th>`;
}

function text(content: string): string {
  return `<td>${escapeHtml(content)}</td>`;
}

function number(content: number | string): string {
  return `<td class="number">${escapeHtml(String(content))}</td>`;
}

function releaseForm(value: string, title: string): string {
  return `<form method="post"><button name="release" value="${escapeHtml(value)}">${title}</button></form>`;
}
