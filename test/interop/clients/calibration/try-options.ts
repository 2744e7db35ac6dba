import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { gunzipSync, gzipSync } from "node:zlib";

import { Semaphore } from "@hearth/runtime";

import { print } from "../../../faults/cluster/print.ts";
import { ServerProcess } from "../../../support/server-process.ts";
import { temporaryFolder } from "../../../support/temporary-folder.ts";
import type { Upload } from "../../releases/recording.ts";
import { startUploadProxy } from "../../releases/upload-proxy.ts";
import { DEFAULT_CACHE_DIR, install } from "../installation.ts";
import { runCommands } from "../shell.ts";
import { isSuccess, summarize, type Outcome } from "../summary.ts";
import { failureOf } from "../trial.ts";
import { checkCharts, readingsOf } from "./calibrate.ts";
import { OPTION_TRIALS, type OptionTrial } from "./options.ts";
import type { Reading } from "./truth.ts";

const HELP = `Usage: npm run suite -- sdk-options [--only NAME,...] [--recordings DIR]

Runs the real SDKs with the options in calibration/options.ts, and records their
uploads and what the programs really used. Then it sends the uploads to a new
server, and compares its charts with those figures.

  --only NAME,...   run only these trials; "java" selects all "java-..." trials
  --recordings DIR  keep the recordings there, and reuse those that it has
  --help            show this text

Trials:
${OPTION_TRIALS.map(({ name }) => `  ${name}`).join("\n")}`;

/** Each program uses about a tenth of a core. */
const CONCURRENT_TRIALS = 7;
const SETUP_TIMEOUT_MS = 120_000;
/** The uploads keep their times, and are sent one by one. */
const SERVER_FLAGS = [
  "-validation.reject-older-than=0",
  "-querier.max-query-lookback=0",
  "-segment-writer.segment-duration=20ms",
];

interface Recording {
  readonly uploads: readonly Upload[];
  readonly readings: readonly Reading[];
}

async function main(signal: AbortSignal): Promise<boolean> {
  const { values } = parseArgs({
    options: { only: { type: "string" }, recordings: { type: "string" }, help: { type: "boolean" } },
  });
  const trials = OPTION_TRIALS.filter(
    ({ name }) => values.only?.split(",").some((prefix) => `${name}-`.startsWith(`${prefix}-`)) ?? true,
  );
  if (values.help || trials.length === 0) {
    print(HELP);
    return values.help === true;
  }
  using cleanup = new DisposableStack();
  const folder = temporaryFolder("sdk-options");
  cleanup.defer(() => folder.remove());
  const dir = resolve(values.recordings ?? folder.path);
  mkdirSync(dir, { recursive: true });
  const pathOf = ({ name }: OptionTrial): string => join(dir, `${name}.json.gz`);

  const outcomes = await recordAll(
    trials.filter((trial) => !existsSync(pathOf(trial))),
    pathOf,
    signal,
  );
  await using server = await ServerProcess.start({ dir: folder.path, flags: SERVER_FLAGS });
  for (const trial of trials.filter((each) => existsSync(pathOf(each)))) {
    const recording = JSON.parse(gunzipSync(readFileSync(pathOf(trial))).toString()) as Recording;
    const outcome = await replay(trial, recording, server.url, signal).catch((error: unknown) =>
      failureOf(trial.name, error, signal),
    );
    print(`${trial.name}: ${outcome.status}: ${outcome.message.replaceAll("\n", "\n    ")}`);
    outcomes.push(outcome);
  }
  print(`\n${summarize(outcomes)}`);
  return isSuccess(outcomes, { requiresAll: true });
}

/** Writes a recording of each trial, and returns the outcomes of those that failed. */
async function recordAll(
  trials: readonly OptionTrial[],
  pathOf: (trial: OptionTrial) => string,
  signal: AbortSignal,
): Promise<Outcome[]> {
  const failures: Outcome[] = [];
  const waiting: { trial: OptionTrial; dir: string }[] = [];
  for (const trial of trials.toSorted((a, b) => b.runSeconds - a.runSeconds)) {
    try {
      waiting.push({ trial, dir: await install(trial.installation, DEFAULT_CACHE_DIR, signal) });
    } catch (error) {
      failures.push(failureOf(trial.name, error, signal));
    }
  }
  const slots = new Semaphore(CONCURRENT_TRIALS);
  await Promise.all(
    waiting.map(({ trial, dir }) =>
      slots
        .run(async () =>
          writeFileSync(pathOf(trial), gzipSync(JSON.stringify(await record(trial, dir, signal)))),
        )
        .catch((error: unknown) => failures.push(failureOf(trial.name, error, signal))),
    ),
  );
  return failures;
}

async function record(trial: OptionTrial, dir: string, signal: AbortSignal): Promise<Recording> {
  const { name, runSeconds } = trial;
  print(`${name}: recording for ${runSeconds} s`);
  await using proxy = await startUploadProxy(name);
  const env = { ...trial.env, RUN_SECONDS: String(runSeconds), SERVICE: name, SERVER_URL: proxy.url };
  const timeoutMs = 1000 * runSeconds + SETUP_TIMEOUT_MS;
  const output = await runCommands(trial.commands, { dir, env, timeoutMs }, signal);
  return { uploads: proxy.uploads, readings: readingsOf(output) };
}

async function replay(
  trial: OptionTrial,
  { uploads, readings }: Recording,
  url: string,
  signal: AbortSignal,
): Promise<Outcome> {
  for (const { url: path, headers, bodyBase64 } of uploads) {
    const body = Buffer.from(bodyBase64, "base64");
    const response = await fetch(url + path, { method: "POST", headers, body, signal });
    const text = await response.text();
    if (!response.ok) throw new Error(`an upload got ${response.status}: ${text}\n${path}`);
  }
  return await checkCharts(trial, readings, { url, readToken: "" }, signal);
}

const interruption = new AbortController();
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interruption.abort());
process.exitCode = (await main(interruption.signal)) ? 0 : 1;
