import { spawn } from "node:child_process";
import { once } from "node:events";

import { deadline, systemClock } from "@hearth/runtime";

const SHOWN_LINES = 20;
/** Matches the first line that mentions an error, up to the end of the clause. */
const FIRST_ERROR = /^.{0,60}error[^,\n]{0,100}/imu;

export interface ShellOptions {
  readonly dir: string;
  readonly timeoutMs: number;
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * Runs shell commands and returns what they wrote to stdout and stderr.
 *
 * @throws if a command fails or times out. The first line of the message is a summary, and the rest
 *   is the end of the output.
 */
export async function runCommands(
  commands: readonly string[],
  options: ShellOptions,
  signal: AbortSignal,
): Promise<string> {
  let output = "";
  for (const command of commands) output += await runCommand(command, options, signal);
  return output;
}

export function lastLines(output: string): string {
  return output.trimEnd().split("\n").slice(-SHOWN_LINES).join("\n");
}

async function runCommand(command: string, options: ShellOptions, signal: AbortSignal): Promise<string> {
  signal.throwIfAborted();
  using limit = deadline(options.timeoutMs, systemClock, signal);
  const child = spawn("sh", ["-ec", command], {
    cwd: options.dir,
    env: { ...inheritedEnvironment(), ...options.env },
    stdio: ["ignore", "pipe", "pipe"],
    // A separate process group lets us also stop the processes that the shell has started.
    detached: true,
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  try {
    await once(child, "close", { signal: limit.signal });
  } catch (error) {
    if (!limit.signal.aborted) throw error;
  } finally {
    if (child.pid !== undefined) killGroup(child.pid);
  }
  if (child.exitCode === 0) return output;
  const summary = limit.signal.aborted
    ? `timed out after ${options.timeoutMs / 1000} s`
    : (FIRST_ERROR.exec(lastLines(output))?.[0] ?? `exit ${child.exitCode ?? child.signalCode}`);
  throw new Error(`${summary}\n$ ${command}\n${lastLines(output)}`);
}

/**
 * Returns our environment without the profilers' variables, which could make a profiler send its
 * profiles to the developer's real server. Package managers keep their configuration.
 */
export function inheritedEnvironment(): NodeJS.ProcessEnv {
  const foreign = /^(?:PYROSCOPE_|OTEL_)/u;
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !foreign.test(name)));
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, "SIGKILL");
  } catch (error) {
    // ESRCH means that all processes of the group have already exited.
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
