/**
 * Runs all known attacks at once against one server in a cgroup of 512 MiB:
 *
 *   npm run suite -- hostile [--seconds 600] [--only NAME]... [--skip NAME]... [--verbose]
 *
 * Meanwhile, a well-behaved tenant pushes and queries. The exit code is 1 if the server ends, if
 * that tenant loses anything, or if less than 99% of its pushes or of its queries succeed at the
 * first try. It is also 1 if a readiness probe fails, if memory exceeds 95% of the limit, or if
 * compaction stands still for half of the run. `--verbose` shows an example of each response to an
 * attack, and the server's log.
 *
 * The suite needs Linux and root, to create the cgroup.
 */
import { execFileSync } from "node:child_process";
import { setMaxListeners } from "node:events";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { authFileText } from "@hearth/auth/testing";
import { systemClock } from "@hearth/runtime";

import { createMemoryCgroup, type MemoryCgroup } from "../../support/cgroup.ts";
import { ALL_LABEL_VALUES, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { type Attacks, HOSTILE_TENANTS, type Rounds } from "./attacks/attack.ts";
import { backgroundAttacks, MAX_TARGETS } from "./attacks/background.ts";
import { connectionAttacks } from "./attacks/connections.ts";
import { pushAttacks } from "./attacks/pushes.ts";
import { queryAttacks } from "./attacks/queries.ts";
import { Client } from "./client.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { GOOD_TENANT, GoodTenant } from "./good-tenant.ts";
import { report, type Results } from "./report.ts";

const LIMIT_BYTES = 512 * 2 ** 20;
const ATTACKS: Attacks = { ...backgroundAttacks, ...queryAttacks, ...pushAttacks, ...connectionAttacks };
const START_GAP_MS = 300;
/** Compaction starts late and gathers segments first, so a shorter run cannot check it. */
const MIN_COMPACTION_SECONDS = 300;

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "600" },
    only: { type: "string", multiple: true, default: Object.keys(ATTACKS) },
    skip: { type: "string", multiple: true, default: [] },
    verbose: { type: "boolean", default: false },
  },
});
const seconds = Number(values.seconds);
const names = values.only.filter((name) => !values.skip.includes(name));

process.exitCode = await main();

async function main(): Promise<number> {
  const problem = usageProblem();
  if (problem !== undefined) {
    say(problem);
    return 2;
  }
  await using resources = new AsyncDisposableStack();
  const folder = resources.adopt(temporaryFolder("hostile"), (each) => each.remove());
  const cgroup = resources.use(createMemoryCgroup("hostile", LIMIT_BYTES));
  const cluster = resources.use(new FakeCluster());
  await cluster.listen();
  const server = await startServer(folder.path, cgroup, cluster);
  resources.defer(() => server.kill("SIGKILL"));
  // An interrupted run still reports, and removes its cgroup.
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void server.kill("SIGKILL"));

  // Unlike the image, a clone builds the UI when it is first opened, in a process of about 100 MB.
  await (await fetch(server.url)).text();
  const results = await besiege(server, cgroup, cluster, folder.path);
  const { text, hasPassed } = report(results, values.verbose);
  if (values.verbose) say(server.logs.replaceAll(/^.* component=audit .*\n/gmu, ""));
  else if (results.death !== undefined) say(server.logs.slice(-3_000));
  say(text);
  return hasPassed ? 0 : 1;
}

function usageProblem(): string | undefined {
  const unknown = [...values.only, ...values.skip].find((name) => !Object.hasOwn(ATTACKS, name));
  if (unknown !== undefined)
    return `there is no attack ${unknown}; choose from ${Object.keys(ATTACKS).join(", ")}`;
  if (!Number.isInteger(seconds) || seconds < 1) return "--seconds must be a positive whole number";
  return process.getuid?.() === 0 ? undefined : "this suite needs root, to create a cgroup";
}

function startServer(dir: string, cgroup: MemoryCgroup, cluster: FakeCluster): Promise<ServerProcess> {
  const tenants = [GOOD_TENANT, ...HOSTILE_TENANTS];
  const roles = ["write", "read", "edit", "delete"] as const;
  const tokens = Object.fromEntries(tenants.map((tenant) => [tenant, { tenants: [tenant], roles }]));
  const jobs = tenants.map((tenant) => ({
    job_name: tenant,
    tenant,
    pod_annotations: true,
    kubernetes_sd_configs: [{ role: "pod", api_server: cluster.url, namespaces: { names: [tenant] } }],
  }));
  writeFileSync(join(dir, "auth.yaml"), authFileText({ tokens }));
  writeFileSync(join(dir, "jobs.yaml"), JSON.stringify({ scrape_configs: jobs }));
  // The first start after a change builds the bundle, which must not count as the server's memory.
  execFileSync(process.execPath, [
    join(import.meta.dirname, "..", "..", "..", "scripts", "start.mjs"),
    "-version",
  ]);
  return ServerProcess.start({
    dir,
    isTuned: true,
    launcher: cgroup.launcher,
    flags: [
      "-auth.multitenancy-enabled=true",
      "-query-backend.warm-up=true",
      `-auth.file=${join(dir, "auth.yaml")}`,
      `-scrape.config-file=${join(dir, "jobs.yaml")}`,
      `-scrape.max-targets=${MAX_TARGETS}`,
      ALL_LABEL_VALUES,
      "-ruler.enabled",
      "-ruler.evaluation-interval=15s",
      `-ruler.remote-write-url=${cluster.url}/write`,
    ],
  });
}

async function besiege(
  server: ServerProcess,
  cgroup: MemoryCgroup,
  cluster: FakeCluster,
  dir: string,
): Promise<Results> {
  const [gone, over] = [new AbortController(), new AbortController()];
  setMaxListeners(0, gone.signal, over.signal);
  const attacks = names.map((name, index) => {
    const { tenant, pauseMs = 10_000, prepare } = ATTACKS[name]!;
    const address = `127.0.1.${index + 1}`;
    const client = new Client({ url: server.url, tenant, address, timeoutMs: 60_000, signal: over.signal });
    return { name, client, pauseMs, delayMs: index * START_GAP_MS, rounds: prepare(client, cluster) };
  });
  say(`hostile: ${names.length} attacks for ${seconds} s against ${server.url}, process ${server.pid}`);

  const startMs = systemClock.monotonicMs();
  let death: string | undefined;
  let peakResidentBytes = 0;
  /** The half of the run in which each of the good tenant's blocks appeared. */
  const halfOfBlock = new Map<string, number>();
  using _blocks = setInterval(() => {
    const half = Math.floor((systemClock.monotonicMs() - startMs) / (seconds * 500));
    for (const path of globSync(`bucket/blocks/*/${GOOD_TENANT}/*`, { cwd: dir }))
      if (!halfOfBlock.has(path)) halfOfBlock.set(path, half);
  }, 5_000);
  using _watch = setInterval(() => {
    const second = Math.floor((systemClock.monotonicMs() - startMs) / 1000);
    if (server.isRunning) peakResidentBytes = Math.max(peakResidentBytes, peakResidentBytesOf(server.pid));
    if (cgroup.killCount() > 0) death ??= `was killed for lack of memory at ${second} s`;
    if (!server.isRunning) death ??= `ended with ${server.exit} at ${second} s`;
    if (death !== undefined) gone.abort();
    if (death !== undefined || second >= seconds) over.abort();
  }, 100);

  const good = new GoodTenant(server.url, gone.signal);
  await Promise.all([good.work(seconds, cluster), ...attacks.map(keepAttacking)]);
  const losses = await good.findLosses();
  return {
    death,
    peakResidentBytes,
    limitBytes: LIMIT_BYTES,
    mergedBlocks: (seconds < MIN_COMPACTION_SECONDS ? [] : [0, 1]).map(
      (half) => [...halfOfBlock.values()].filter((each) => each === half).length,
    ),
    peakCgroupBytes: cgroup.peakBytes(),
    attacks: new Map(attacks.map(({ name, client }) => [name, client.outcomes])),
    firstTries: good.firstTries,
    acknowledgedCount: good.ledger.acknowledgedCount,
    losses,
  };
}

async function keepAttacking(attack: {
  client: Client;
  rounds: Rounds;
  delayMs: number;
  pauseMs: number;
}): Promise<void> {
  const { client, rounds } = attack;
  try {
    await client.pause(attack.delayMs);
    await rounds.plant?.();
    for (let round = 0; ; round++) {
      await rounds.strike?.(round);
      await client.pause(attack.pauseMs);
    }
  } catch (error) {
    if (!client.options.signal.aborted) throw error;
  }
}

function peakResidentBytesOf(pid: number): number {
  return 1024 * Number(/VmHWM:\s+(\d+)/u.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0);
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
