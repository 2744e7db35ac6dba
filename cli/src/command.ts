import { InvalidArgumentError } from "@hearth/errors";
import type { Command as Parser } from "commander";

export interface Invocation {
  /** The command's name, such as `token new`. */
  readonly name: string;
  /** The arguments after the command's name. */
  readonly argv: readonly string[];
  /** The process, which provides the terminal, the environment and signals. */
  readonly host: NodeJS.Process;
}

/**
 * Runs a command and returns its exit code. If it throws, the dispatcher prints the error and
 * chooses the exit code.
 */
export interface Command {
  (invocation: Invocation): Promise<number>;
  /** Describes the arguments and flags. Only the command `serve` has no parser. */
  readonly parser?: () => Parser;
}

/** The exit codes of all commands. The server itself exits with 1 if it fails. */
export const EXIT = {
  success: 0,
  /** `check` has found a regression, or `status` a problem. */
  finding: 1,
  usage: 2,
  failure: 3,
  tooLittleData: 4,
} as const;

/** The flags or settings are invalid, so the command has done nothing. */
export class UsageError extends InvalidArgumentError {}

/**
 * Returns a signal that aborts on SIGINT or SIGTERM. Sending the same signal a second time kills
 * the process outright, so a command must be safe to kill at any point.
 */
export function stopSignal(host: NodeJS.Process, reason?: Error): AbortSignal {
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) host.once(signal, () => stop.abort(reason));
  return stop.signal;
}

/** For commands that have nothing to clean up, so that Ctrl-C may simply kill the process. */
export const NEVER_ABORTED: AbortSignal = new AbortController().signal;
