import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { dirname, join } from "node:path";

import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { authFileText, testToken } from "@hearth/auth/testing";
import { ClusterService } from "@hearth/proto/hearth/v1";
import { systemClock } from "@hearth/runtime";
import { buildPprof, freePorts } from "@hearth/testing";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from "@jest/globals";

import { CA_PATH } from "../../support/certificates.ts";
import { longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { ALLOC_SPACE, BLOCK_BYTES, buildAllocator, CPU, Reader, STEADY_PERIOD_MS } from "./allocator.ts";

const INTERVAL_MS = 2000;
const SHOP = '{service_name="shop"}';
const FLAGS = [...longPushTimeouts, "-scrape.interval=2s"];
const CLUSTER = "-target=distributor,segment-writer,metastore,query-backend,query-frontend";

const tools = temporaryFolder("allocator");
let allocator: string;
let opened: AsyncDisposableStack;
let dir: string;

beforeAll(async () => {
  allocator = await buildAllocator(tools.path);
});
afterAll(() => tools.remove());
beforeEach(() => {
  opened = new AsyncDisposableStack();
  dir = opened.adopt(temporaryFolder("scraping"), (folder) => folder.remove()).path;
});
afterEach(() => opened.disposeAsync());

it("stores exactly what a Go program allocates, before and after it restarts", async () => {
  const [port = 0] = await freePorts(1);
  const first = await startProgram(port);
  // These allocations precede the first scrape, so they belong to no interval.
  await first.allocate(5000);
  const reader = new Reader((await startServer(`-scrape.targets=shop=127.0.0.1:${port}`)).url);
  const expectBlocks = async (count: number): Promise<void> => {
    await nextDeltas(reader);
    expect(await reader.allocatedBy("main.onRequest", SHOP)).toBe(count * BLOCK_BYTES);
  };
  await expectBlocks(0);
  await first.allocate(1000);
  await expectBlocks(1000);
  await first.allocate(234);
  await expectBlocks(1234);

  await first.stop();
  await until("the target is down", async () => (await reader.targets()).failingCount === 5);
  expect((await reader.targets()).targets[0]?.problem?.message).toMatch(/^the connection /u);
  const second = await startProgram(port);
  await expectBlocks(1234);
  // This exceeds the total before the restart, which must no longer be the baseline.
  await second.allocate(7000);
  await expectBlocks(8234);
  await until("all targets work", async () => (await reader.targets()).failingCount === 0);
  expect(await reader.labelValues("__name__")).toEqual(
    expect.arrayContaining(["goroutine", "memory", "process_cpu"]),
  );
});

it("stores the CPU time of a busy program to within 5%, with the default settings", async () => {
  const [port = 0] = await freePorts(1);
  const program = await startProgram(port);
  await program.spin();
  const flags = [...longPushTimeouts, `-scrape.targets=shop=127.0.0.1:${port}`];
  const reader = new Reader(opened.use(await ServerProcess.start({ dir, flags })).url);
  // A busy machine gives the program less than a core, so we compare with what the kernel counted.
  const readings: { timeMs: number; nanos: number }[] = [];
  let times: number[] = [];
  const hasRecordings = async (): Promise<boolean> => {
    readings.push({ nanos: await program.cpuNanos(), timeMs: systemClock.nowMs() });
    await systemClock.sleep(200);
    return (times = await reader.times(CPU, SHOP)).length >= 5;
  };
  await waitUntil(hasRecordings, { timeoutMs: 240_000, what: () => "five recordings are stored" });
  const [startMs, endMs] = [times[1]!, times[4]!];
  const usedAt = (ms: number): number => readings.find(({ timeMs }) => timeMs >= ms)!.nanos;
  const stored = (await reader.total(CPU, SHOP, times[3]!)) - (await reader.total(CPU, SHOP, times[0]!));
  expect(Math.abs(stored / (usedAt(endMs) - usedAt(startMs)) - 1)).toBeLessThan(0.05);
}, 360_000);

it("counts an interval once although two scrapers, unaware of each other, fetch it", async () => {
  const [port = 0] = await freePorts(1);
  const program = await startProgram(port);
  const main = await startServer(CLUSTER);
  const reader = new Reader(main.url);
  const flags = [
    "-target=scraper",
    `-distributor.address=${main.rpcAddress}`,
    `-scrape.targets=shop=127.0.0.1:${port}`,
  ];
  const scrapers = [await startServer(...flags), await startServer(...flags)];
  await nextDeltas(reader);
  await program.allocate(1000);
  await nextDeltas(reader, 5);
  for (const scraper of scrapers) expect(await metric(scraper, "baseline_bytes")).toBeGreaterThan(0);
  expect(await reader.allocatedBy("main.onRequest", SHOP)).toBe(1000 * BLOCK_BYTES);
  await expectNothingDoubled(reader, program);
});

it("hands targets over between replicas, in a cluster with tokens and tenants", async () => {
  const [port = 0, ...ports] = await freePorts(5);
  const program = await startProgram(port);
  const tokens = {
    acme: { tenants: ["acme"], roles: ["read"] },
    other: { tenants: ["other"], roles: ["read"] },
  } as const;
  const common = [
    "-auth.multitenancy-enabled",
    `-auth.file=${write("auth.yaml", authFileText({ tokens, anonymous: { tenants: "all", roles: ["monitor"] } }))}`,
    `-auth.secret-file=${write("secret", "0123456789abcdef".repeat(4))}`,
    `-scraper.address=127.0.0.1:${ports[1]},127.0.0.1:${ports[3]}`,
  ];
  const main = await startServer(CLUSTER, ...common);
  const as = (name: string) => new Reader(main.url, { authorization: `Bearer ${testToken(name)}` });
  const job = { job_name: "shop", tenant: "acme", file_sd_configs: [{ files: ["*.json"] }] };
  write("shop.json", [{ targets: [`127.0.0.1:${port}`], labels: { service_name: "shop" } }]);
  const flags = [
    ...FLAGS,
    ...common,
    "-target=scraper",
    `-distributor.address=${main.rpcAddress}`,
    `-scrape.config-file=${write("scrape.yaml", { scrape_configs: [job] })}`,
  ];
  const startReplica = async (http = 0, rpc = 0) =>
    opened.use(await ServerProcess.start({ dir, flags, ports: { http, rpc } }));

  const first = await startReplica(ports[0], ports[1]);
  await nextDeltas(as("acme"));
  const second = await startReplica(ports[2], ports[3]);
  await nextDeltas(as("acme"), 3);
  expect([await metric(first, "replicas"), await metric(second, "replicas")]).toEqual([2, 2]);
  expect(await as("acme").targets()).toMatchObject({ targetCount: 5, problems: [], jobs: ["shop"] });
  expect(await as("other").targets()).toMatchObject({ targetCount: 0, jobs: [] });
  const transport = createConnectTransport({ baseUrl: main.url, httpVersion: "1.1" });
  const { processes } = await createClient(ClusterService, transport).listProcesses({});
  expect(processes.map(({ components }) => components.includes("scraper"))).toEqual([true, true, false]);
  await expect(new Reader(main.url, { "x-scope-orgid": "acme" }).targets()).rejects.toThrow(
    "unauthenticated",
  );

  const owners = [];
  for (const each of [first, second]) if ((await metric(each, "baseline_bytes")) > 0) owners.push(each);
  expect(owners).toHaveLength(1);
  await owners[0]!.kill("SIGKILL");
  await nextDeltas(as("acme"), 3);
  await expectNothingDoubled(as("acme"), program);
  expect((await as("acme").targets()).problems).toMatchObject([{ reason: "unreachable" }]);
  expect(await as("other").labelValues("service_name")).toEqual([]);
});

it("picks up a new job that needs mutual TLS and a password", async () => {
  const [cert_file, key_file] = [join(dirname(CA_PATH), "node.crt"), join(dirname(CA_PATH), "node.key")];
  const [ca, cert, key] = [CA_PATH, cert_file, key_file].map((path) => readFileSync(path));
  const profile = buildPprof({
    sampleTypes: [["samples", "count"]],
    samples: [{ stack: ["a"], values: [1] }],
  });
  const target = createServer({ ca, cert, key, requestCert: true }, (request, response) => {
    response.statusCode = request.headers.authorization === `Basic ${btoa("ada:secret")}` ? 200 : 401;
    response.end(profile);
  });
  const [port = 0] = await freePorts(1);
  await once(opened.use(target).listen(port), "listening");
  const reader = new Reader((await startServer(`-scrape.config-file=${write("scrape.yaml", "")}`)).url);

  const job = { scheme: "https", static_configs: [{ targets: [`127.0.0.1:${port}`] }] };
  const tls_config = { ca_file: CA_PATH, cert_file, key_file, server_name: "localhost" };
  write("password", "secret\n");
  write("scrape.yaml", {
    scrape_configs: [
      {
        ...job,
        job_name: "complete",
        tls_config,
        basic_auth: { username: "ada", password_file: "password" },
      },
      { ...job, job_name: "no password", tls_config },
      { ...job, job_name: "no authority" },
      { ...job, job_name: "wrong name", tls_config: { ...tls_config, server_name: "bank.test" } },
    ],
  });
  const scraped = async () => (await reader.targets()).targets.filter(({ lastScrapeMs }) => lastScrapeMs > 0);
  await until("all targets were scraped", async () => (await scraped()).length === 20);
  expect(new Set((await scraped()).map(({ job, problem }) => `${job}: ${problem?.reason ?? "ok"}`))).toEqual(
    new Set(["complete: ok", "no password: status", "no authority: tls", "wrong name: tls"]),
  );
});

async function startServer(...flags: string[]): Promise<ServerProcess> {
  return opened.use(await ServerProcess.start({ dir, flags: [...FLAGS, ...flags] }));
}

async function startProgram(port: number) {
  const child = spawn(allocator, [`127.0.0.1:${port}`], { stdio: "inherit" });
  const exit = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.kill();
    await exit;
  };
  opened.defer(stop);
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  await until("the program listens", () => get("/steady").then(Boolean, () => false));
  return {
    stop,
    allocate: (count: number) => get(`/allocate?count=${count}`),
    spin: () => get("/spin"),
    cpuNanos: async () => Number(await get("/cpu")),
    steadyCount: async () => Number(await get("/steady")),
  };
}

/** Waits for deltas of slots that begin from now on. */
async function nextDeltas(reader: Reader, count = 2): Promise<void> {
  const fromMs = systemClock.nowMs() + 1000;
  await until(`${count} more deltas are stored`, async () => {
    await systemClock.sleep(200);
    return (await reader.times(ALLOC_SPACE, SHOP)).filter((timeMs) => timeMs > fromMs).length >= count;
  });
}

async function expectNothingDoubled(
  reader: Reader,
  program: { steadyCount(): Promise<number> },
): Promise<void> {
  const scrapes = await reader.steadyBlocks(SHOP);
  const counts = scrapes.map(({ count }) => count).sort((a, b) => a - b);
  const most = INTERVAL_MS / STEADY_PERIOD_MS;
  expect(counts.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(await program.steadyCount());
  expect(counts[counts.length >> 1]).toBeGreaterThan(0.6 * most);
  expect(counts.at(-1)).toBeLessThan(1.6 * most);
  expect(new Set(scrapes.map(({ timeMs }) => timeMs % INTERVAL_MS)).size).toBe(1);
}

async function metric({ url }: ServerProcess, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return Number(new RegExp(`^pyroscope_scraper_${name} (.*)`, "mu").exec(text)?.[1]);
}

/** Writes a file into the test's folder, and returns its path. JSON is also valid YAML. */
function write(name: string, content: string | object): string {
  writeFileSync(join(dir, name), typeof content === "string" ? content : JSON.stringify(content));
  return join(dir, name);
}

function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  return waitUntil(condition, { timeoutMs: 60_000, what: () => what });
}
