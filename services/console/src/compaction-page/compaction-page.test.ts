import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { GetCompactionReportResponseSchema } from "@hearth/proto/hearth/metastore/v1";

import { renderCompactionPage } from "./compaction-page.ts";

type Report = MessageInitShape<typeof GetCompactionReportResponseSchema>;

const NOW_MS = 1_767_225_600_000;
const nowMs = BigInt(NOW_MS);
const HOUR_MS = 3_600_000n;
const id = "01J2VJQPYDC160REPAD2VN88XN";
const waitingJob = { claim: { job: 7n, token: 0n }, shard: 3, level: 1, tenant: "acme", blockCount: 10 };
const heldJob = { ...waitingJob, worker: "w-1", leaseEndsMs: nowMs + 12_000n };
const quarantined = {
  block: { block: id, tenant: "acme", shard: 3, level: 1 },
  reason: "its bytes are corrupt",
  sinceMs: nowMs - 2n * HOUR_MS,
};

function pageOf(report: Report): string {
  return renderCompactionPage(create(GetCompactionReportResponseSchema, { logTimeMs: nowMs, ...report }));
}

describe("the compaction page", () => {
  it("has no forms for those who may only look", () => {
    const report = create(GetCompactionReportResponseSchema, {
      quarantined: [quarantined],
      quarantinedCount: 2,
    });
    const page = renderCompactionPage(report, [], { hasForms: false });
    expect([page.includes(id), page.includes("<form")]).toEqual([true, false]);
  });

  it.each<{ name: string; report: Report; shows: string }>([
    {
      name: "summarizes an empty report",
      report: {},
      shows: "0 blocks, 0 B · 0 jobs · no objects to remove · as of 2026-01-01 00:00:00 UTC",
    },
    {
      name: "shows a level, and how long its oldest block has been waiting",
      report: {
        levels: [
          {
            level: 0,
            blockCount: 12,
            sizeBytes: 1_500_000n,
            waitingBlockCount: 11,
            waitingBytes: 1_400_000n,
            queueCount: 4,
            readyJobCount: 0,
            oldestWaitingMs: nowMs - 90_000n,
          },
        ],
      },
      shows:
        '<th scope="row">0, segments</th><td class="number">12</td><td class="number">1.5 MB</td><td class="number">11</td>' +
        '<td class="number">1.4 MB</td><td class="number">4</td><td class="number">0</td><td class="number">1m30s</td>',
    },
    {
      name: "shows a job that a worker holds",
      report: { jobs: [heldJob], jobCount: 1 },
      shows:
        '<th scope="row">7</th><td>merges level 1</td><td>acme, shard 3</td><td class="number">10</td>' +
        '<td class="number">0 B</td><td>w-1</td><td class="number">12s left</td>',
    },
    {
      name: "uses the singular for one block and one job",
      report: { jobs: [heldJob], jobCount: 1, levels: [{ level: 3, blockCount: 1, sizeBytes: 1n }] },
      shows: "1 block, 1 B · 1 job · no objects to remove",
    },
    {
      name: "shows an object removal job",
      report: { jobs: [{ ...heldJob, isDeletion: true }], jobCount: 1 },
      shows: "<td>removes objects</td>",
    },
    {
      name: "warns if there is work but no worker",
      report: { jobs: [waitingJob], jobCount: 1, levels: [{ level: 0, readyJobCount: 2 }] },
      shows: '<p class="bad">There is work for 3 jobs, but no compaction worker is doing any.</p>',
    },
    {
      name: "says that it shows only the first jobs",
      report: { jobs: [heldJob], jobCount: 101 },
      shows: "Showing the first 1 of 101.",
    },
    {
      name: "shows a quarantined block, the reason, and for how long",
      report: { quarantined: [quarantined], quarantinedCount: 1 },
      shows:
        `<th scope="row">${id}</th><td>acme, shard 3</td><td class="number">1</td>` +
        '<td>its bytes are corrupt</td><td class="number">2h</td>',
    },
    {
      name: "has a button that releases a block",
      report: { quarantined: [quarantined], quarantinedCount: 1 },
      shows: `<button name="release" value="${id}">Release</button>`,
    },
    {
      name: "has a button that releases all blocks",
      report: { quarantined: [quarantined], quarantinedCount: 200 },
      shows: '<button name="release" value="all">Release all 200</button>',
    },
    {
      name: "shows how many objects wait for removal",
      report: { tombstones: { storedCount: 3, storedBytes: 4_000n, oldestSinceMs: nowMs - 60_000n } },
      shows: "3 objects to remove, 4.0 kB, oldest waiting for 1m",
    },
    {
      name: "shows when a tenant's data expires",
      report: {
        tenants: [
          {
            tenant: "acme",
            retentionMs: 24n * HOUR_MS,
            expiryBeginsMs: nowMs,
            expiryEndsMs: nowMs + HOUR_MS,
          },
        ],
        tenantCount: 1,
      },
      shows:
        '<td class="number">1d</td><td class="number">2026-01-01 00:00:00</td><td class="number">2026-01-01 01:00:00</td>',
    },
    {
      name: "shows a tenant's limit on size",
      report: { tenants: [{ tenant: "acme", retentionBytes: 4_000n }], tenantCount: 1 },
      shows: '<td class="number">4.0 kB</td>',
    },
    {
      name: "shows a downsampling job",
      report: { jobs: [{ ...heldJob, level: 3, outputLevel: 5 }], jobCount: 1 },
      shows: "<td>sums level 3 per 5m</td>",
    },
    {
      name: "shows a job that merges the blocks of a finished day",
      report: { jobs: [{ ...heldJob, level: 3, outputLevel: 4 }], jobCount: 1 },
      shows: "<td>merges level 3 by day</td>",
    },
    {
      name: "shows a job that builds a rollup",
      report: { jobs: [{ ...heldJob, level: 3, outputLevel: 10 }], jobCount: 1 },
      shows: "<td>builds the rollup of a day</td>",
    },
    {
      name: "names the levels of downsampling",
      report: { levels: [{ level: 6, blockCount: 1 }] },
      shows: '<th scope="row">6, sums per 1h</th>',
    },
    {
      name: "shows a tenant's downsampling, and at what age they start",
      report: {
        tenants: [
          {
            tenant: "acme",
            downsampling: [
              { level: 5, afterMs: 168n * HOUR_MS, blockCount: 1, sizeBytes: 2_000n },
              { level: 6, blockCount: 2, sizeBytes: 4_000n },
            ],
          },
        ],
        tenantCount: 1,
      },
      shows: "<td>per 5m after 1w: 1 block, 2.0 kB; per 1h off: 2 blocks, 4.0 kB</td>",
    },
    {
      name: "shows unlimited retention",
      report: { tenants: [{ tenant: "acme" }], tenantCount: 1 },
      shows: '<td class="number">unlimited</td><td class="number"></td><td class="number"></td>',
    },
  ])("$name", ({ report, shows }) => {
    expect(pageOf(report)).toContain(shows);
  });

  it("does not warn while a worker holds a job", () => {
    const page = pageOf({ jobs: [heldJob], jobCount: 1, levels: [{ level: 0, readyJobCount: 2 }] });
    expect(page).not.toContain('class="bad"');
  });

  const evil = `<script>"'&`;
  it.each<{ name: string; report: Report }>([
    { name: "workers", report: { jobs: [{ ...heldJob, worker: evil }], jobCount: 1 } },
    { name: "owners of jobs", report: { jobs: [{ ...heldJob, tenant: evil }], jobCount: 1 } },
    { name: "reasons", report: { quarantined: [{ ...quarantined, reason: evil }], quarantinedCount: 1 } },
    {
      name: "ids",
      report: {
        quarantined: [{ ...quarantined, block: { ...quarantined.block, block: evil } }],
        quarantinedCount: 1,
      },
    },
    { name: "tenants", report: { tenants: [{ tenant: evil }], tenantCount: 1 } },
  ])("escapes $name", ({ report }) => {
    const page = pageOf(report);
    expect(page).toContain("&lt;script&gt;&quot;&#39;&amp;");
    expect(page).not.toContain("<script>");
  });
});
