import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposable, readFile } from "node:fs/promises";
import { constants, tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { NoDataError } from "@hearth/reports";
import { Argument, Option } from "commander";
import { UsageError } from "../../command.ts";
import { defineCommand, positiveInteger, type Context } from "../../define-command.ts";
import { saveFile } from "../../output/save-file.ts";
import {
  recordingOptions,
  Recordings,
  type Recording,
  type RecordingFlags,
} from "../../sources/recordings.ts";
import { typeOption } from "../../sources/sources.ts";
import { withProfiler, type ProfiledCommand } from "./profilers.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** Linux reports CPU time in hundredths of a second on all architectures that Node.js supports. */
const TICK_NANOS = 1e7;

interface Outcome {
  readonly exitCode: number;
  readonly isInterrupted: boolean;
}

export const run = defineCommand<RecordingFlags & { runs: number }>({
  description: "Runs a program with its CPU profiler turned on, and shows the top calls. It needs no server.",
  arguments: [
    new Argument("<command...>", "java, go test, or any command that runs Node.js, with its arguments"),
  ],
  options: [
    new Option("--runs <count>", "run it this many times; --output is then a folder")
      .argParser(positiveInteger)
      .default(1),
    typeOption("cpu"),
    ...recordingOptions(),
  ],
  wrapsProgram: true,
  examples: [
    "exec -- node app.js",
    "exec -- npx tsx app.ts",
    "exec -o app.jfr -- java -jar app.jar",
    "exec --runs 3 -o base/ -- go test -bench . ./parser",
    "exec --service nightly --label version=1.4.0 -- node job.js",
  ],
  notes: [
    "For a server, press Ctrl-C when you have recorded enough. The exit code is that of the program. If it fails, nothing is saved or uploaded, because a run that ends early would look fast.",
    "With Node.js, child processes and worker threads are profiled too, and source maps are applied. Launchers such as npm, npx and tsx are left out.",
  ],
  async run(command, flags, context) {
    const { runs, output } = flags;
    const recordings = new Recordings(
      { ...flags, ...(output && runs > 1 && { output: join(output, "/") }) },
      context,
    );
    let outcome: Outcome = { exitCode: 0, isInterrupted: false };
    for (let number = 1; number <= runs && !outcome.isInterrupted; number++) {
      if (runs > 1) context.terminal.note(`Run ${number} of ${runs}:`);
      const { recording, ...ended } = await record(command, context);
      outcome = ended;
      if (outcome.exitCode !== 0 && !(outcome.isInterrupted && recording.file)) {
        context.terminal.note(
          `exec: ${command[0]} ended with exit code ${outcome.exitCode}, so there is no profile`,
        );
        return outcome.exitCode;
      }
      if (!recording.file) {
        throw new NoDataError(
          `${command[0]} has written no profile; only Node.js is profiled in child processes, and only if it inherits NODE_OPTIONS and is not killed`,
        );
      }
      await recordings.add({ ...recording, file: recording.file });
    }
    await recordings.show(command.join(" "));
    return outcome.exitCode;
  },
});

async function record(
  command: readonly string[],
  context: Context,
): Promise<Outcome & { recording: Partial<Recording> }> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "hearth-exec-"));
  const profiled = withProfiler(command, folder.path, context.host);
  for (const [name, content] of Object.entries(profiled.helpers ?? {}))
    await saveFile(join(folder.path, name), Buffer.from(content), context.host.pid);
  const beforeNanos = await descendantsCpuNanos();
  const { output, passedSignal, ...outcome } = await runToEnd(profiled, context);
  const afterNanos = await descendantsCpuNanos();
  const recording = await profiled.collect({
    folder: folder.path,
    host: context.host,
    cpuNanos: afterNanos === undefined ? undefined : afterNanos - (beforeNanos ?? 0),
    signal: passedSignal,
  });
  const benchmarkOutput = /^Benchmark/mu.test(output) ? output : undefined;
  return { ...outcome, recording: { ...recording, benchmarkOutput } };
}

/** Returns the CPU time of all descendants that were waited for. Only Linux tells Node.js that. */
async function descendantsCpuNanos(): Promise<number | undefined> {
  const stat = await readFile("/proc/self/stat", "latin1").catch(() => undefined);
  if (stat === undefined) return undefined;
  // These are `cutime` and `cstime`. The name before them, in parentheses, may contain spaces.
  const [user, system] = stat.slice(stat.lastIndexOf(")")).split(" ").slice(14, 16);
  return (Number(user) + Number(system)) * TICK_NANOS;
}

/** Runs a program, and passes signals on to it. Only the output of `go test` is also returned. */
async function runToEnd(
  command: ProfiledCommand,
  { host, pathOf, terminal }: Context,
): Promise<Outcome & { output: string; passedSignal: NodeJS.Signals | undefined }> {
  const { program, args, env, printsResults } = command;
  // With --json, standard output belongs to the result.
  const target = terminal.isJson ? host.stderr : host.stdout;
  const stdout = printsResults ? "pipe" : target;
  const child = spawn(program, args, {
    cwd: pathOf("."),
    env: { ...userEnvironment(host.env), ...env },
    stdio: ["inherit", stdout, "inherit"],
  });
  let output = "";
  child.stdout?.setEncoding("utf8").on("data", (text: string) => {
    output += text;
    target.write(text);
  });
  let signalCount = 0;
  let passedSignal: NodeJS.Signals | undefined;
  const pass = (signal: NodeJS.Signals): void => {
    if (++signalCount > 2) child.kill("SIGKILL");
    // A terminal has already sent Ctrl-C to the program too.
    else if (signal !== "SIGINT" || !host.stdin.isTTY) child.kill((passedSignal = signal));
  };
  for (const signal of SIGNALS) host.on(signal, pass);
  try {
    const [code, signal] = (await once(child, "close")) as [number | null, NodeJS.Signals];
    const exitCode = code ?? 128 + constants.signals[signal];
    return { exitCode, isInterrupted: signalCount > 0, output, passedSignal };
  } catch (cause) {
    throw new UsageError(`cannot run ${program}: ${(cause as NodeJS.ErrnoException).code}`, { cause });
  } finally {
    for (const signal of SIGNALS) host.off(signal, pass);
  }
}

/** In a clone, `npm start` puts Hearth's own Node.js first on the path. The user means theirs. */
function userEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const root = env["npm_package_name"] === "hearth" && env["npm_config_local_prefix"];
  if (!root) return env;
  const folders = (env["PATH"] ?? "").split(delimiter);
  return {
    ...env,
    PATH: folders.filter((folder) => folder !== join(root, "node_modules", ".bin")).join(delimiter),
  };
}
