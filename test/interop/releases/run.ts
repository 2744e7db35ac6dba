import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { print } from "../../faults/cluster/print.ts";
import { longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { summarize, type Outcome } from "./cases.ts";
import { evaluate, percent } from "./evaluate.ts";
import { planRuns, SERVICES, SETS, type SetName } from "./plan.ts";
import { allOrFirstError, record } from "./record.ts";
import {
  cpuMsPerRequest,
  DEFAULT_RECORDINGS_DIR,
  measuredChange,
  recordingPath,
  writeRecording,
} from "./recording.ts";
import type { Service } from "./service.ts";

const DEFAULT_CACHE_DIR = join(
  process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
  "hearth",
  "releases",
);

const HELP = `Usage: npm run suite -- releases [OPTIONS]

Records real services with and without regressions, replays the recordings as
releases, and counts how often Hearth is right. Runs that are already recorded
are not repeated. Recording a whole set takes about an hour.

  --set NAME       ${SETS.join(" or ")} (default: evaluation)
  --only NAME,...  some of ${SERVICES.map(({ name }) => name).join(", ")}
  --record-only    don't evaluate
  --evaluate-only  don't record, and leave out the runs that are missing
  --url URL        replay to this server, which must not have the set yet,
                   instead of a temporary one
  --tenant NAME    the tenant on that server
  --dir DIR        where the recordings are kept (default: data/releases)
  --cache DIR      where the services are built (default: ${DEFAULT_CACHE_DIR})
  --help           show this text

The exit code is 1 if a goal is missed or a run is missing.`;

type Options = ReturnType<typeof parseOptions>;

function parseOptions() {
  const { values } = parseArgs({
    options: {
      set: { type: "string", default: "evaluation" },
      only: { type: "string" },
      "record-only": { type: "boolean", default: false },
      "evaluate-only": { type: "boolean", default: false },
      url: { type: "string" },
      tenant: { type: "string" },
      dir: { type: "string", default: DEFAULT_RECORDINGS_DIR },
      cache: { type: "string", default: DEFAULT_CACHE_DIR },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  const set = values.set as SetName;
  if (!SETS.includes(set)) throw new Error(`there is no set named ${set}`);
  if (values["record-only"] && values["evaluate-only"])
    throw new Error("--record-only and --evaluate-only exclude each other");
  return {
    set,
    services: values.only?.split(",").map(serviceNamed) ?? SERVICES,
    records: !values["evaluate-only"],
    evaluates: !values["record-only"],
    url: values.url?.replace(/\/$/u, ""),
    tenant: values.tenant,
    setDir: resolve(values.dir, set),
    cacheDir: resolve(values.cache),
    wantsHelp: values.help,
  };
}

function serviceNamed(name: string): Service {
  const service = SERVICES.find((candidate) => candidate.name === name);
  if (service === undefined) throw new Error(`there is no service named ${name}`);
  return service;
}

async function recordMissingRuns(service: Service, options: Options, signal: AbortSignal): Promise<void> {
  for (const run of planRuns(service, options.set)) {
    const path = recordingPath(options.setDir, service, run);
    if (existsSync(path)) continue;
    print(`${service.name} ${run.name}: recording`);
    const recording = await record(service, run, options.cacheDir, signal).catch((error: unknown) => {
      // The other services go on, so this may be long before the suite ends.
      if (!signal.aborted) print(`${service.name} ${run.name}: failed: ${String(error)}`);
      throw error;
    });
    writeRecording(path, recording);
    const change = measuredChange(recording);
    const cost = `${cpuMsPerRequest(recording.usage).toFixed(2)} ms of CPU time per request`;
    print(`${service.name} ${run.name}: ${cost}${change === undefined ? "" : `, ${percent(change)}`}`);
  }
}

/** Returns whether the set is complete and meets the goals. */
async function evaluateSet(
  { services, set, setDir, url, tenant }: Options,
  signal: AbortSignal,
): Promise<boolean> {
  await using cleanup = new AsyncDisposableStack();
  const target = { url: url ?? (await startServer(cleanup)).url, tenant };
  const outcomes: Outcome[] = [];
  let missingCount = 0;
  for (const service of services) {
    const planned = planRuns(service, set);
    const runs = planned.filter((run) => existsSync(recordingPath(setDir, service, run)));
    missingCount += planned.length - runs.length;
    outcomes.push(...(await evaluate(service, runs, { setDir, target }, signal)));
  }
  const { lines, meetsGoals } = summarize(outcomes);
  print(`\n${lines.join("\n")}`);
  if (missingCount > 0) print(`Runs that are not recorded yet: ${missingCount}`);
  return meetsGoals && missingCount === 0;
}

async function startServer(cleanup: AsyncDisposableStack): Promise<ServerProcess> {
  const folder = cleanup.adopt(temporaryFolder("releases"), (adopted) => adopted.remove());
  const flags = [...longPushTimeouts, "-distributor.ingestion-rate-limit-mb=10000"];
  return cleanup.use(await ServerProcess.start({ dir: folder.path, flags }));
}

/** Returns the exit code. */
async function main(signal: AbortSignal): Promise<number> {
  let options: Options;
  try {
    options = parseOptions();
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${HELP}\n`);
    return 2;
  }
  if (options.wantsHelp) {
    print(HELP);
    return 0;
  }
  try {
    if (options.records)
      await allOrFirstError(options.services.map((service) => recordMissingRuns(service, options, signal)));
    return !options.evaluates || (await evaluateSet(options, signal)) ? 0 : 1;
  } catch (error) {
    if (!signal.aborted) throw error;
    print("Interrupted. The next start continues with the unfinished runs.");
    return 130;
  }
}

const interruption = new AbortController();
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interruption.abort());
process.exitCode = await main(interruption.signal);
