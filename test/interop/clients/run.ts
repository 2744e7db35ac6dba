import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setDefaultCACertificates } from "node:tls";
import { parseArgs } from "node:util";

import { freePorts } from "@hearth/testing";

import { print } from "../../faults/cluster/print.ts";
import { CA_PATH, TLS_FLAGS } from "../../support/certificates.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { createToken, senderEnvironment } from "./access.ts";
import { calibrate } from "./calibration/calibrate.ts";
import { DEFAULT_CACHE_DIR } from "./installation.ts";
import { selectSenders, SENDERS } from "./senders.ts";
import { lastLines } from "./shell.ts";
import { isSuccess, summarize, type Outcome } from "./summary.ts";
import { trySender } from "./trial.ts";

const HELP = `Usage: npm run suite -- clients [--only NAME,...] [--no-tls] [--cache DIR]

Installs real profilers and SDKs, runs a small program with each of them against
a new server, and checks that a query finds the program's hot function. The
server requires tokens and TLS. The "calibration-..." senders run together for
three minutes, and compare charts with what their programs really used.

  --only NAME,...  run only these senders; "java" selects all "java-..." senders
  --no-tls         use plain HTTP
  --cache DIR      where to install them (default: ${DEFAULT_CACHE_DIR})
  --help           show this text

Senders that cannot be installed are listed with the reason. The exit code is 1
if a sender fails, if none passes, or if one named by --only cannot be installed.

Senders:
${SENDERS.map(({ name }) => `  ${name}`).join("\n")}`;

interface Options {
  readonly senders: typeof SENDERS;
  readonly requiresAll: boolean;
  readonly hasTls: boolean;
  readonly cacheDir: string;
  readonly wantsHelp: boolean;
}

function parseOptions(): Options {
  const { values } = parseArgs({
    options: {
      only: { type: "string", multiple: true },
      "no-tls": { type: "boolean", default: false },
      cache: { type: "string", default: DEFAULT_CACHE_DIR },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  return {
    senders: values.only ? selectSenders(values.only.flatMap((list) => list.split(","))) : SENDERS,
    requiresAll: values.only !== undefined,
    hasTls: !values["no-tls"],
    cacheDir: resolve(values.cache),
    wantsHelp: values.help,
  };
}

async function trySenders({ senders, hasTls, cacheDir }: Options, signal: AbortSignal): Promise<Outcome[]> {
  using cleanup = new DisposableStack();
  const folder = temporaryFolder("clients");
  cleanup.defer(() => folder.remove());
  print(`Senders are installed in ${cacheDir}. The first run takes several minutes.`);
  const dir = folder.path;
  const [http = 0, rpc = 0] = await freePorts(2);
  const url = `${hasTls ? "https" : "http"}://127.0.0.1:${http}`;
  const printed = await createToken(dir, `senders --tenants shop --roles write --url ${url}`, signal);
  const readToken = (await createToken(dir, "checks --tenants shop --roles read --quiet", signal)).trim();
  const context = { url, readToken, cacheDir, env: senderEnvironment(printed, dir) };
  setDefaultCACertificates([readFileSync(CA_PATH)]);
  const flags = [
    `-auth.file=${join(dir, "auth.yaml")}`,
    "-auth.multitenancy-enabled=true",
    ...(hasTls ? TLS_FLAGS : []),
  ];
  await using server = await ServerProcess.start({ dir, flags, ports: { http, rpc } });
  print(`The server at ${url} requires a token.`);
  const outcomes: Outcome[] = [];
  const trials = senders.flatMap((sender) => ("measures" in sender ? [] : sender));
  for (const [index, sender] of trials.entries()) {
    const onProgress = (step: string): void =>
      print(`[${index + 1}/${trials.length}] ${sender.name}: ${step}`);
    const outcome = await trySender(sender, { ...context, onProgress }, signal);
    onProgress(describe(outcome));
    outcomes.push(outcome);
  }
  const calibrations = senders.filter((sender) => "measures" in sender);
  for (const outcome of await calibrate(calibrations, { ...context, onProgress: print }, signal)) {
    print(`${outcome.name}: ${describe(outcome)}`);
    outcomes.push(outcome);
  }
  if (outcomes.some(({ status }) => status === "failed"))
    print(`\nThe server logged:\n${lastLines(server.logs)}`);
  return outcomes;
}

function describe({ status, message }: Outcome): string {
  return `${status}: ${message.replaceAll("\n", "\n    ")}`;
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
    const outcomes = await trySenders(options, signal);
    print(`\n${summarize(outcomes)}`);
    return isSuccess(outcomes, options) ? 0 : 1;
  } catch (error) {
    if (!signal.aborted) throw error;
    print("Interrupted.");
    return 130;
  }
}

const interruption = new AbortController();
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interruption.abort());
process.exitCode = await main(interruption.signal);
