/**
 * Runs the packaged build through a small production day, and writes a report with charts:
 *
 *   npm run suite -- soak [--minutes 120] [--out dist/soak]
 *
 * Fourteen processes run on a real S3 server, with tokens and memory limits, while users push,
 * query and delete, and faults strike. The short form is `--minutes 30`. The exit code is 1 if a
 * check fails. docs/internals/soak-test.md describes the day and the checks.
 *
 * The suite needs Linux and root, to create cgroups, and the toolchains of examples/.
 */
import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { testToken } from "@hearth/auth/testing";
import { systemClock } from "@hearth/runtime";

import { agingProgram } from "../../../bench/system/aging/aging-service.ts";
import { describeLoad, checkLoad } from "../cluster/load-report.ts";
import { print } from "../cluster/print.ts";
import { SteadyLoad } from "../cluster/steady-load.ts";
import { TENANT as LEDGER_TENANT } from "../durability/client.ts";
import { COMPONENTS } from "../durability/components.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { ACTIVITIES, type World } from "./activities.ts";
import { Caller } from "./caller.ts";
import { Day, hourMsOf } from "./day.ts";
import { planFaults } from "./faults.ts";
import { type Incident, type InjectedFault, unexplained } from "./incidents.ts";
import { levelOf, type Line, MEASURES, sample } from "./levels.ts";
import { readErrors } from "./logs.ts";
import { checkReservations } from "./memory.ts";
import { installPrograms } from "./programs.ts";
import { type Check, describeCheck, describeIncidents, writeReport } from "./report.ts";
import { checkRoles } from "./roles.ts";
import { TENANTS } from "./settings.ts";
import { startSite } from "./site.ts";

/** A finding needs ten minutes of each version, after the programs have been built and started. */
const MIN_MINUTES = 30;
const SAMPLE_COUNT = 240;

const { values } = parseArgs({
  options: { minutes: { type: "string", default: "120" }, out: { type: "string", default: "dist/soak" } },
});
const minutes = Number(values.minutes);
const out = resolve(values.out);
const logsDir = join(out, "logs");
const interruption = new AbortController();
const { signal } = interruption;
setMaxListeners(0, signal);
for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => interruption.abort());

process.exitCode = await main();

async function main(): Promise<number> {
  const problem = usageProblem();
  if (problem !== undefined) {
    print(problem);
    return 2;
  }
  rmSync(logsDir, { recursive: true, force: true });
  mkdirSync(logsDir, { recursive: true });
  await using opened = new AsyncDisposableStack();
  const folder = opened.adopt(temporaryFolder("soak"), (each) => each.remove());
  print("installing the release and the example programs");
  const programs = await installPrograms(signal);
  // This process is also the cluster's DNS server, so it must not stall once the cluster runs.
  agingProgram();
  const site = await startSite({ dir: folder.path, logsDir, hourMs: hourMsOf(minutes) }, opened);
  opened.defer(() => interruption.abort());
  print(`the cluster is at ${site.url}, and its logs are in ${logsDir}`);
  const entries = TENANTS.map((tenant) => [tenant, new Caller(site.url, tenant, signal)]);
  const callers = Object.fromEntries(entries) as World["callers"];
  const checks = await liveThrough({ site, day: new Day(minutes, signal, print), callers, programs, signal });
  const failedCount = checks.filter(({ hasPassed }) => !hasPassed).length;
  print(`\n${checks.map(describeCheck).join("\n")}\n\nThe report is ${join(out, "README.md")}.`);
  print(`${checks.length - failedCount} passed, ${failedCount} failed`);
  return failedCount === 0 ? 0 : 1;
}

function usageProblem(): string | undefined {
  if (!Number.isInteger(minutes) || minutes < MIN_MINUTES)
    return `--minutes must be a whole number of at least ${MIN_MINUTES}`;
  return process.getuid?.() === 0 ? undefined : "this suite needs root, to create cgroups";
}

async function liveThrough(world: World): Promise<Check[]> {
  const { site, day, callers } = world;
  const lines: Line[] = [];
  const faults: InjectedFault[] = [];
  const failures: Incident[] = [];
  const intervalMs = (day.endMs - day.startMs) / SAMPLE_COUNT;
  const [checks] = await Promise.all([
    Promise.all([
      check("Faults", () => injectFaults(world, faults, failures)),
      ...Object.entries(ACTIVITIES).map(([name, activity]) => check(name, () => activity(world))),
    ]),
    day.every(intervalMs, () => sample(site, systemClock.nowMs(), lines)).catch(() => undefined),
  ]);
  failures.push(...Object.values(callers).flatMap((caller) => caller.failures));
  const errors = readErrors(logsDir);
  const allExplained = (incidents: readonly Incident[], what: string): string => {
    const others = unexplained(incidents, faults);
    assert.ok(others.length === 0, `No fault explains these:\n${describeIncidents(others, day)}`);
    return `Faults explain all ${incidents.length} ${what}.`;
  };
  checks.push(
    await check("Requests", () => allExplained(failures, "failed attempts")),
    await check("Logs", () => allExplained(errors, "errors")),
    await check("Memory limits", () => checkLimits(world)),
    await check("Reservations", () => checkReservations(world)),
    await check("Roles", () => checkRoles(site.prometheus, day.endMs - day.startMs)),
    await check("Levels", () => checkLevels(lines, day)),
    await check("Alerts", () => checkAlerts(world)),
  );
  const ownProfiles = await readOwnProfiles(world);
  await writeReport(out, { day, checks, lines, faults, incidents: [...failures, ...errors], ownProfiles });
  return checks;
}

/** A failure is printed at once, so that nobody waits two hours for it. */
async function check(name: string, run: () => string | Promise<string>): Promise<Check> {
  try {
    return { name, hasPassed: true, text: await run() };
  } catch (error) {
    const failed = { name, hasPassed: false, text: (error as Error).message };
    if (!signal.aborted) print(describeCheck(failed));
    return failed;
  }
}

/** Meanwhile, a ledger follows each of many small profiles, and adds to `failures`. */
async function injectFaults(
  { site, day }: World,
  injected: InjectedFault[],
  failures: Incident[],
): Promise<string> {
  const token = testToken(LEDGER_TENANT);
  await using load = SteadyLoad.start({
    url: site.url,
    token,
    agentCount: 3,
    pauseMs: 1_000,
    queryPauseMs: 2_000,
    onFailure({ kind, message, ...request }) {
      const service = kind === "push" ? "distributor" : "query-frontend";
      const timeMs = systemClock.nowMs();
      failures.push({ timeMs, source: LEDGER_TENANT, message, request: { ...request, service } });
    },
  });
  for (const { atMs, fault } of planFaults(day)) {
    await day.until(atMs);
    const startMs = systemClock.nowMs();
    print(`${day.clockOf(startMs)} ${fault.name}`);
    await load.during(fault.name, async () => {
      await fault.inject(site);
      injected.push({ ...fault, startMs, endMs: systemClock.nowMs() });
    });
  }
  await day.until(day.endMs);
  const report = await load.finish();
  // A push waits for the end of an outage, so we judge each failed attempt instead of durations.
  const problems = checkLoad(report, { p99Ms: Infinity, maxMs: Infinity });
  assert.ok(problems.length === 0, [...problems, describeLoad(report)].join("\n"));
  return `Through ${injected.length} faults, each of ${report.acknowledgedCount} acknowledged profiles was found exactly once.`;
}

function checkLimits({ site: { cluster, cgroups } }: World): string {
  assert.deepEqual(
    [...cgroups].filter(([, cgroup]) => cgroup.killCount() > 0).map(([name]) => name),
    [],
  );
  const members = COMPONENTS.flatMap((component) => cluster.members(component));
  assert.ok(
    members.every(({ isRunning }) => isRunning),
    "a process has ended by itself",
  );
  return `None of the ${members.length} processes was killed for lack of memory, or ended by itself.`;
}

function checkLevels(lines: readonly Line[], day: Day): string {
  assert.deepEqual(new Set(lines.map(({ measure }) => measure)), new Set(Object.keys(MEASURES)));
  const rising = lines.flatMap((line) => {
    const { middle, end, isLevel } = levelOf(line, day);
    return isLevel ? [] : `- ${line.measure} of ${line.name}: ${middle.toFixed(0)}, then ${end.toFixed(0)}`;
  });
  assert.ok(rising.length === 0, `These still rise:\n${rising.join("\n")}`);
  return `All ${lines.length} lines have leveled off.`;
}

async function checkAlerts({ site: { prometheus }, day }: World): Promise<string> {
  const firing = async (sinceMs?: number): Promise<string[]> => {
    const series = await prometheus.query('group by (alertname) (ALERTS{alertstate="firing"})', sinceMs);
    return series.map(({ labels }) => labels["alertname"]!);
  };
  const [up] = await prometheus.query("sum(up)");
  assert.deepEqual({ up: up?.values, firing: await firing() }, { up: [14], firing: [] });
  return `None is firing. Those that fired during the day: ${(await firing(day.startMs)).join(", ") || "none"}.`;
}

async function readOwnProfiles({ site: { url, installation }, day }: World): Promise<Record<string, string>> {
  const profiles: Record<string, string> = {};
  for (const component of COMPONENTS) {
    const args = ["top", `{service_name="hearth", target=~".*${component}.*"}`, `--from=${5 * day.hourMs}ms`];
    profiles[component] = await installation
      .run(installation.program, [...args, `--url=${url}`], { HEARTH_TOKEN: testToken("hearth") })
      .catch((error: Error) => error.message);
  }
  return profiles;
}
