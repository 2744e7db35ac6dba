import { SettingsError, type AllSettings, type Schemas, type Setting } from "@hearth/config";
import { CanceledError } from "@hearth/errors";
import { failureText } from "./failure-text.ts";
import { ignoreOutputErrors } from "./ignore-output-errors.ts";
import { readSettings } from "./read-settings.ts";

/** A maintenance command that accepts the server's flags and configuration file. */
export interface Command<S extends Schemas> {
  readonly name: string;
  readonly schemas: S;
  readonly helpText: () => string;
  /**
   * The message to print if the command is interrupted by SIGINT or SIGTERM. Sending the signal a
   * second time kills the process outright, so the command must be safe to kill at any point.
   */
  readonly stopMessage: string;
  /** Runs the command and returns its exit code. */
  readonly run: (settings: AllSettings<S>, stop: AbortSignal) => Promise<number>;
}

/**
 * Runs a command and sets the process's exit code to the value that the command returns. The exit
 * code is 1 if the command throws, and 2 if the settings are invalid.
 */
export async function runCommand<S extends Schemas>(
  command: Command<S>,
  host: NodeJS.Process,
): Promise<void> {
  ignoreOutputErrors(host);
  try {
    const argv = host.argv.slice(2);
    const outcome = asksForHelp(argv)
      ? ({ type: "print", text: command.helpText() } as const)
      : readSettings(command.schemas, { argv, env: host.env });
    if (outcome.type === "print") {
      host.stdout.write(outcome.text);
      return;
    }
    const stop = new AbortController();
    for (const signal of ["SIGINT", "SIGTERM"] as const)
      host.once(signal, () => stop.abort(new CanceledError(command.stopMessage)));
    host.exitCode = await command.run(outcome.settings, stop.signal);
  } catch (error) {
    host.stderr.write(`${command.name}: ${failureText(error)}\n`);
    host.exitCode = error instanceof SettingsError ? 2 : 1;
  }
}

/** Formats a setting for `-help`. */
export function helpOf({ flag, kind, doc, ...field }: Setting<unknown>): string {
  const printed = kind.print(field.default);
  return `  -${flag} ${kind.name}\n    \t${doc}${printed === "" ? "" : ` (default ${printed})`}\n`;
}

/** Returns whether the arguments include a help flag: `-h`, `-help`, `--h` or `--help`. */
export function asksForHelp(argv: readonly string[]): boolean {
  return argv.some((argument) => /^--?(?:help|h)$/u.test(argument));
}
