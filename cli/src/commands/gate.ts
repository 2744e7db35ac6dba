/*
 * On a shared machine, even the CPU time of the same work varies by 10% and more from run to run.
 * But two processes that share one core alternate within milliseconds and are disturbed alike, so
 * the ratio of their CPU times is steady.
 */
import { execFile } from "node:child_process";
import { mkdtempDisposable, readFile, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import {
  type GateReport,
  CPU_METRIC,
  FileSource,
  NoDataError,
  parseBenchmarks,
  reportGate,
} from "@hearth/reports";
import { Argument, Option } from "commander";
import { type Context, defineCommand, positiveInteger, usageError } from "../define-command.ts";
import { type Recording, Recordings } from "../sources/recordings.ts";
import { EXIT_NOTE, showVerdict, type VerdictFlags, verdictOptions } from "./check.ts";
import { noProfile, recordRun, type RunOptions } from "./exec/record-run.ts";

interface Flags extends VerdictFlags {
  readonly runs?: number;
  readonly sequential?: boolean;
  readonly output?: string;
}

type Argv = readonly string[];

const RUNS = { together: 1, sequential: 5 };
/** Each Go benchmark gets as many iterations as build A does in this much CPU time. */
const BENCHMARK_NANOS = 1e9;

export const run = defineCommand<Flags>({
  description:
    "Runs one command in two folders, and fails if B needs more CPU time than A. Both run at the same time on one core, so that a busy machine slows them down alike.",
  arguments: [
    new Argument("<a>", "the folder of the older build"),
    new Argument("<b>", "the folder of the newer build"),
    new Argument("<command...>", "after --: java, go test, or any command that runs Node.js"),
  ],
  options: [
    new Option("--sequential", "run one build after the other, on all cores"),
    new Option(
      "--runs <count>",
      `how often each runs (default: ${RUNS.together}, or ${RUNS.sequential} with --sequential)`,
    ).argParser(positiveInteger),
    new Option("-o, --output <folder>", "save the profiles in its folders a/ and b/"),
    ...verdictOptions("2%, or that of check with --sequential"),
  ],
  examples: [
    "gate base/ new/ -- go test -bench . ./parser",
    "gate base/ new/ --markdown summary.md -- node bench.js",
    "gate base/ new/ --sequential -- node load-test.js",
  ],
  notes: [
    "The command must do a fixed amount of work, or be a Go benchmark, and must not read standard input. Use --sequential for work that needs several cores, and for builds that need the same port or files. Without Linux's taskset, the builds always run sequentially.",
    EXIT_NOTE,
  ],
  run: ([a = "", b = "", ...command], flags, context) =>
    showVerdict(compare([a, b], command, flags, context), { ...flags, names: [a, b] }, context),
});

async function compare(folders: Argv, command: Argv, flags: Flags, context: Context): Promise<GateReport> {
  const { sequential, output, maxIncrease, minShare, noise } = flags;
  for (const folder of folders) {
    const found = await stat(context.pathOf(folder)).catch(() => undefined);
    if (!found?.isDirectory()) throw usageError(`${folder} is not a folder`);
  }
  const core = sequential ? undefined : await findCore(context);
  const isPaired = core !== undefined;
  const runs = flags.runs ?? (isPaired ? RUNS.together : RUNS.sequential);
  const commands = isPaired ? await withFixedWork(command, folders[0]!, context) : [command];
  const sides = ["a/", "b/"].map(
    (name) => new Recordings({ limit: 0, ...(output && { output: join(output, name) }) }, context),
  );
  for (let number = 1; number <= runs; number++) {
    context.terminal.note(
      `Run ${number} of ${runs}, ${isPaired ? `together on core ${core}` : "sequentially"}:`,
    );
    for (const each of commands) {
      const recordings = await (isPaired
        ? recordConcurrently(folders, each, core, context)
        : recordSequentially(folders, each, context));
      for (const [i, recording] of recordings.entries()) await sides[i]!.add(recording);
    }
  }
  const [a, b] = sides.map(({ files }, i) => ({ source: new FileSource(folders[i]!, files), isPaired }));
  return reportGate({ a: a!, b: b! }, { maxIncrease, minShare, noise });
}

/** Returns the last core that we may use, since the first often handles the interrupts. */
async function findCore({ host, terminal }: Context): Promise<number | undefined> {
  try {
    const core = /^Cpus_allowed_list:.*\b(\d+)$/mu.exec(await readFile("/proc/self/status", "latin1"))![1]!;
    await promisify(execFile)("taskset", ["-c", core, "/bin/sh", "-c", ":"], { env: host.env });
    return Number(core);
  } catch {
    terminal.warn(
      "cannot pin processes to a core with taskset, so the builds run sequentially, which is less precise",
    );
    return undefined;
  }
}

/**
 * Go runs a benchmark for a fixed time, and the kernel tells only the CPU time of a whole process.
 * So each benchmark gets a command of its own, with a number of iterations from a short trial.
 */
async function withFixedWork(command: Argv, cwd: string, context: Context): Promise<Argv[]> {
  if (basename(command[0]!) !== "go" || !command.some((word) => /^--?(?:test\.)?bench(?:=|$)/u.test(word)))
    return [command];
  const end = command.includes("-args") ? command.indexOf("-args") : command.length;
  const withFlags = (...flags: Argv): Argv =>
    command.toSpliced(end, 0, "-run=^$", "-count=1", "-cpu=1", ...flags);
  context.terminal.note("A short trial, to choose the iterations:");
  const { benchmarkOutput = "" } = await record(withFlags("-benchtime=200ms"), { cwd }, context);
  const results = Map.groupBy(parseBenchmarks(benchmarkOutput, CPU_METRIC), ({ name }) => name);
  if (results.size === 0) throw new NoDataError(`no benchmark ran in ${cwd}`);
  return Array.from(results, ([name, own]) => {
    const patterns = name.split("/").map((part) => `^${part.replaceAll(/[$()*+.?[\\\]^{|}]/gu, "\\$&")}$`);
    // The pattern selects this name in all packages, so the slowest of them decides.
    const count = Math.ceil(BENCHMARK_NANOS / Math.max(1, ...own.map(({ value }) => value)));
    return withFlags(`-bench=${patterns.join("/")}`, `-benchtime=${count}x`);
  });
}

async function recordConcurrently(
  folders: Argv,
  command: Argv,
  core: number,
  context: Context,
): Promise<Recording[]> {
  await using syncFolder = await mkdtempDisposable(join(tmpdir(), "hearth-gate-"));
  const runs = folders.map(async (cwd, i) => {
    const sharedCore = {
      core,
      readyPath: join(syncFolder.path, `${i}`),
      otherReadyPath: join(syncFolder.path, `${1 - i}`),
    };
    try {
      return await record(command, { cwd, sharedCore }, context);
    } finally {
      // If this build did not even compile, the other must not wait for it.
      await writeFile(sharedCore.readyPath, "ended");
    }
  });
  await Promise.allSettled(runs);
  return await Promise.all(runs);
}

async function recordSequentially(folders: Argv, command: Argv, context: Context): Promise<Recording[]> {
  const recordings = [];
  for (const cwd of folders) recordings.push(await record(command, { cwd }, context));
  return recordings;
}

/** @throws {NoDataError} if the run fails, because it would look fast. */
async function record(command: Argv, options: RunOptions, context: Context): Promise<Recording> {
  const { recording, exitCode, isInterrupted } = await recordRun(command, context, {
    ...options,
    printsToStderr: true,
  });
  if (isInterrupted) throw new NoDataError("the run was interrupted");
  if (exitCode !== 0) {
    const advice = options.sharedCore ? "; if the builds need the same port or files, use --sequential" : "";
    throw new NoDataError(`in ${options.cwd}, ${command[0]} ended with exit code ${exitCode}${advice}`);
  }
  if (!recording.file) throw noProfile(command);
  return { ...recording, file: recording.file };
}
