import { SettingsError, type AllSettings, type CommandName, type Setting } from "@hearth/config";
import { CanceledError } from "@hearth/errors";
import { failureText } from "./failure-text.ts";
import { ignoreOutputErrors } from "./ignore-output-errors.ts";
import type { CommandSchemas } from "./maintenance/command-settings.ts";
import { commandSettings, findServer, type Search } from "./maintenance/find-server.ts";
import { readSettings } from "./read-settings.ts";

/**
 * A maintenance command. If the server that it is meant for runs on this machine, it gets that
 * server's settings. Otherwise, it accepts the server's flags and configuration file.
 */
export interface Command<S extends CommandSchemas> {
  readonly name: CommandName;
  readonly schemas: S;
  readonly helpText: () => string;
  /**
   * The message to print if the command is interrupted by SIGINT or SIGTERM. Sending the signal a
   * second time kills the process outright, so the command must be safe to kill at any point.
   */
  readonly stopMessage: string;
  /** Runs the command and returns its exit code. */
  readonly run: (settings: AllSettings<S>, search: Search<S>, stop: AbortSignal) => Promise<number>;
}

/**
 * Runs a command and sets the process's exit code to the value that the command returns. The exit
 * code is 1 if the command throws, and 2 if the settings are invalid.
 */
export async function runCommand<S extends CommandSchemas>(
  command: Command<S>,
  host: NodeJS.Process,
): Promise<void> {
  ignoreOutputErrors(host);
  try {
    const argv = host.argv.slice(2);
    const line = { schemas: command.schemas, argv };
    if (asksForText(argv)) {
      const outcome = asksForHelp(argv) ? undefined : readSettings(line.schemas, { argv, env: host.env });
      host.stdout.write(outcome?.type === "print" ? outcome.text : command.helpText());
      return;
    }
    const search = await findServer(line, host);
    const settings = commandSettings(line, search, host);
    const stop = new AbortController();
    for (const signal of ["SIGINT", "SIGTERM"] as const)
      host.once(signal, () => stop.abort(new CanceledError(command.stopMessage)));
    host.exitCode = await command.run(settings, search, stop.signal);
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

function asksForText(argv: readonly string[]): boolean {
  return (
    asksForHelp(argv) || argv.some((argument) => /^--?(?:help-all|modules|version)(?:=|$)/u.test(argument))
  );
}

/** Returns whether the arguments include a help flag: `-h`, `-help`, `--h` or `--help`. */
export function asksForHelp(argv: readonly string[]): boolean {
  return argv.some((argument) => /^--?(?:help|h)$/u.test(argument));
}
