/*
 * Plants faults in a real server: in each pool of threads, a task of a "red" tenant loops
 * forever, allocates without end, or crashes. Meanwhile, the tenant "blue" needs the same pool.
 */
import { once } from "node:events";
import { existsSync, globSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { systemClock } from "@hearth/runtime";
import { buildPprof } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Tenant, TYPE } from "../../integration/deletion/deletion-client.ts";
import { uploadDebugInfo } from "../../support/native-binaries.ts";
import { longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { plantedFaults } from "./planted-faults.ts";

const TIMEOUT_MS = 180_000;
const FAULTS = [
  { fault: "loop", reasons: "stall" },
  // On a slow machine, the watchdog acts before the memory is full.
  { fault: "allocate", reasons: "memory|stall" },
  { fault: "crash", reasons: "crash" },
];

const RED_TENANTS = FAULTS.map(({ fault }) => `red-${fault}`);

const folder = temporaryFolder("containment");
const jobsFile = join(folder.path, "jobs.yaml");
let server: ServerProcess;
let serial = 0;

/** A Go program whose only goroutine is named after the current value of `serial`. */
const program = createServer((_, response) => {
  const samples = [{ stack: [`work_${serial}`], values: [1] }];
  const type = ["goroutine", "count"] as const;
  response.end(buildPprof({ sampleTypes: [type], periodType: type, samples }));
});

beforeAll(async () => {
  await once(program.listen(0, "127.0.0.1"), "listening");
  scrapeFor([]);
  server = await ServerProcess.start({
    dir: folder.path,
    env: plantedFaults(folder.path),
    flags: [
      ...longPushTimeouts,
      "-auth.multitenancy-enabled",
      "-log.level=info",
      "-memory-limit=1GiB",
      "-thread-stall-limit=1s",
      "-metastore.compaction-lone-block-age=1s",
      "-compaction-worker.start-delay=0s",
      "-compaction-worker.job-poll-interval=100ms",
      "-symbolizer.poll-interval=200ms",
      `-scrape.config-file=${jobsFile}`,
    ],
  });
}, TIMEOUT_MS);

afterAll(async () => {
  program.close();
  await server[Symbol.asyncDispose]();
  folder.remove();
}, TIMEOUT_MS);

/** Each function gives a pool work for a tenant, and resolves once that work has succeeded. */
const POOLS: Record<string, (tenant: Tenant, isOver: () => boolean) => Promise<unknown>> = {
  async compaction(tenant, isOver) {
    const blocks = () => globSync(`**/blocks/*/${tenant.name}/*`, { cwd: folder.path });
    const before = new Set(blocks());
    // A small job reaches a compaction thread only after it has failed in a query thread.
    const inQueryThread = join(folder.path, `query-${tenant.name}`);
    if (existsSync(join(folder.path, `compaction-${tenant.name}`))) writeFileSync(inQueryThread, "");
    await push(tenant);
    await until(() => isOver() || blocks().some((block) => !before.has(block)));
    rmSync(inQueryThread, { force: true });
  },
  // A small pprof profile would stay on the main thread.
  async ingest(tenant) {
    const request = {
      method: "POST",
      headers: { "x-scope-orgid": tenant.name },
      body: `main;work ${++serial}`,
    };
    const response = await fetch(`${server.url}/ingest?name=folded&format=folded`, request);
    if (!response.ok) throw new Error(await response.text());
  },
  query: (tenant) => functionsOf(tenant, TYPE),
  merge: (tenant) =>
    tenant.call("hearth.v1.AnalysisService/AnalyzeProfile", { ...lastHour(), profileTypeId: TYPE }),
  async indexing(tenant, isOver) {
    const buildId = String(++serial).padStart(40, "0");
    await uploadDebugInfo({ url: server.url, tenant: tenant.name }, buildId);
    const isIndexed = new RegExp(`indexed a debug file.*${buildId}`, "u");
    await until(() => isOver() || isIndexed.test(server.logs));
    if (tenant.name === "blue") expect(server.logs).not.toMatch(/cannot index a debug file.*tenant=blue/u);
  },
  async scraping(tenant, isOver) {
    scrapeFor([...RED_TENANTS, "blue"]);
    const name = `work_${++serial}`;
    const type = "goroutine:goroutine:count:goroutine:count";
    await until(async () => isOver() || (await functionsOf(tenant, type)).includes(name));
  },
};

/** These pools use the threads of another role. */
const ROLES: Record<string, string> = { indexing: "compaction", scraping: "ingest" };

describe.each(Object.entries(POOLS))("the %s pool", (pool, work) => {
  const role = ROLES[pool] ?? pool;

  it.each(FAULTS)(
    "serves another tenant while a task does $fault",
    async ({ fault, reasons }) => {
      const losses = () =>
        metric(new RegExp(`threads_lost_total.*role="${role}",reason="(?:${reasons})"`, "u"));
      const before = await losses();
      const path = join(folder.path, `${role}-red-${fault}`);
      writeFileSync(path, "");
      const hasBegun = (): boolean => !existsSync(path);
      const faulty = Promise.allSettled([
        until(async () => {
          await work(new Tenant(server.url, `red-${fault}`), hasBegun).catch(() => {});
          return hasBegun();
        }),
      ]);
      await until(hasBegun);

      await work(new Tenant(server.url, "blue"), () => false);

      await faulty;
      // On a slow machine, the indexer can end the thread for the other tenant first.
      const interruption = new RegExp(`interrupted the indexing .*tenant=red-${fault} `, "u");
      await until(
        async () => (await losses()) > before || (pool === "indexing" && interruption.test(server.logs)),
      );
      expect((await fetch(`${server.url}/ready`)).status).toBe(200);
    },
    TIMEOUT_MS,
  );

  it(
    "works for the faulty tenant again afterward",
    async () => {
      const attempt = () =>
        work(new Tenant(server.url, "red-loop"), () => false).then(
          () => true,
          () => false,
        );
      await expect(until(attempt)).resolves.toBeUndefined();
    },
    TIMEOUT_MS,
  );
});

function push(tenant: Tenant): Promise<void> {
  return tenant.push("shop", String(++serial), systemClock.nowMs());
}

function lastHour(): { start: number; end: number } {
  return { start: systemClock.nowMs() - 3_600_000, end: systemClock.nowMs() + 60_000 };
}

async function functionsOf(tenant: Tenant, profileTypeID: string): Promise<string[]> {
  const query = { ...lastHour(), profileTypeID, labelSelector: "{}" };
  const response = await tenant.call("querier.v1.QuerierService/SelectMergeStacktraces", query);
  return (response as { flamegraph: { names: string[] } }).flamegraph.names;
}

function scrapeFor(tenants: readonly string[]): void {
  const off = { enabled: false };
  const jobs = tenants.map((tenant) => ({
    job_name: tenant,
    tenant,
    scrape_interval: "2s",
    profiling_config: { pprof_config: { process_cpu: off, memory: off, block: off, mutex: off } },
    static_configs: [{ targets: [`127.0.0.1:${(program.address() as AddressInfo).port}`] }],
  }));
  writeFileSync(`${jobsFile}.new`, JSON.stringify({ scrape_configs: jobs }));
  renameSync(`${jobsFile}.new`, jobsFile);
}

/** Returns the sum of the series that match. */
async function metric(pattern: RegExp): Promise<number> {
  const lines = (await (await fetch(`${server.url}/metrics`)).text()).split("\n");
  const series = lines.filter((line) => !line.startsWith("#") && pattern.test(line));
  return series.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  return waitUntil(condition, { timeoutMs: TIMEOUT_MS / 2, what: () => server.logs.slice(-3000) });
}
