import { systemClock } from "@hearth/runtime";

import { JAVA_TRUST } from "./access.ts";
import { check } from "./expectation.ts";
import { install, NotInstallableError } from "./installation.ts";
import { fetchFlameRows, fetchSeries } from "./queries.ts";
import type { Program, RunnableSender, Sender } from "./senders.ts";
import { lastLines, runCommands } from "./shell.ts";
import type { Outcome } from "./summary.ts";

const RUN_TIMEOUT_MS = 300_000;
/** Queries reach beyond the run, because some SDKs round times to their upload interval. */
const MARGIN_MS = 30_000;

export interface TrialContext {
  readonly url: string;
  /** The variables that give a sender its token and the certificate authority. */
  readonly env: Readonly<Record<string, string>>;
  /** A token for the queries, which the senders' token may not run. */
  readonly readToken: string;
  readonly cacheDir: string;
  readonly onProgress: (step: string) => void;
}

/** Installs a sender, runs it and queries its profiles. Throws only if `signal` aborts. */
export async function trySender(
  sender: Sender,
  context: TrialContext,
  signal: AbortSignal,
): Promise<Outcome> {
  const { name } = sender;
  if ("whyNotInstallable" in sender)
    return { name, status: "not installed", message: sender.whyNotInstallable };
  try {
    context.onProgress("installing");
    const dir = await install(sender.installation, context.cacheDir, signal);
    context.onProgress("running");
    if ("run" in sender) return { name, status: "passed", message: await sender.run(dir, signal) };
    return await runAndQuery(sender, dir, context, signal);
  } catch (error) {
    return failureOf(name, error, signal);
  }
}

/** Turns an error into an outcome, or throws if `signal` has aborted. */
export function failureOf(name: string, error: unknown, signal: AbortSignal): Outcome {
  signal.throwIfAborted();
  const status = error instanceof NotInstallableError ? "not installed" : "failed";
  return { name, status, message: (error as Error).message };
}

/** Runs a program that is installed in `dir`, and returns its output. */
export async function runProgram(
  program: Program,
  dir: string,
  context: TrialContext,
  signal: AbortSignal,
): Promise<string> {
  const { name, service = name } = program;
  const env = { ...context.env, ...program.env, SERVER_URL: context.url, SERVICE: service };
  if (program.installation.tools.includes("java")) {
    await runCommands(JAVA_TRUST.commands, { dir, env, timeoutMs: RUN_TIMEOUT_MS }, signal);
    Object.assign(env, JAVA_TRUST.env);
  }
  return await runCommands(program.commands, { dir, env, timeoutMs: RUN_TIMEOUT_MS }, signal);
}

async function runAndQuery(
  sender: RunnableSender,
  dir: string,
  context: TrialContext,
  signal: AbortSignal,
): Promise<Outcome> {
  const { name, service = name } = sender;
  const startUnixMs = systemClock.nowMs();
  const output = await runProgram(sender, dir, context, signal);
  const endUnixMs = systemClock.nowMs();
  const run = { output, elapsedMs: endUnixMs - startUnixMs };

  // There is no need to poll: a profile can be queried as soon as it is acknowledged.
  const scope = {
    url: context.url,
    token: context.readToken,
    service,
    startUnixMs: startUnixMs - MARGIN_MS,
    endUnixMs: endUnixMs + MARGIN_MS,
  };
  const verdicts = await Promise.all(
    sender.expectations.map(async (expected) =>
      check(expected, await fetchFlameRows(scope, expected, signal), run),
    ),
  );
  const problems = verdicts.filter(({ isMet }) => !isMet).map(({ message }) => message);
  if (problems.length === 0)
    return { name, status: "passed", message: verdicts.map(({ message }) => message).join(", ") };

  const series = await fetchSeries(scope, signal);
  const lines = [
    ...problems,
    `The service has ${series.length} series.`,
    ...series,
    "The sender printed:",
    lastLines(output),
  ];
  return { name, status: "failed", message: lines.join("\n") };
}
