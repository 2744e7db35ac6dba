import { InvalidArgumentError } from "@hearth/errors";

export interface Invocation {
  /** The arguments after the command's name. */
  readonly argv: readonly string[];
  /** The process, which provides the terminal, the environment and signals. */
  readonly host: NodeJS.Process;
  /** Returns the list of all commands, with which the help for the server's flags begins. */
  readonly commandsText: () => string;
}

/**
 * Runs a command and returns its exit code. Every command must answer `--help`. If it throws, the
 * dispatcher prints the error and exits with 1, or with 2 for a {@link UsageError}.
 */
export type Command = (invocation: Invocation) => Promise<number>;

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
