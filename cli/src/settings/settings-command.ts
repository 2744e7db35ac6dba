import type { AllSettings, Setting } from "@hearth/config";
import { CanceledError } from "@hearth/errors";
import { stopSignal, type Command, type Invocation } from "../command.ts";
import type { CommandSchemas } from "./command-settings.ts";
import { commandSettings, findServer, type Search } from "./find-server.ts";
import { asUsageError, readSettings } from "./read-settings.ts";

export interface SettingsCommand<S extends CommandSchemas> {
  readonly schemas: S;
  readonly helpText: () => string;
  /** The message to print if the command is interrupted by SIGINT or SIGTERM. */
  readonly stopMessage: string;
  /** Runs the command and returns its exit code. */
  readonly run: (settings: AllSettings<S>, context: SettingsContext<S>) => Promise<number>;
}

export interface SettingsContext<S extends CommandSchemas> extends Search<S> {
  readonly host: NodeJS.Process;
  readonly stop: AbortSignal;
}

/**
 * Defines a command that works with the server's settings. If the server that it is meant for runs
 * on this machine, it gets that server's settings. Otherwise, it accepts the server's flags and
 * configuration file.
 */
export function settingsCommand<S extends CommandSchemas>(command: SettingsCommand<S>): Command {
  return (invocation) =>
    runWithSettings(command, invocation).catch((error: unknown) => {
      throw asUsageError(error);
    });
}

async function runWithSettings<S extends CommandSchemas>(
  { schemas, helpText, stopMessage, run }: SettingsCommand<S>,
  { argv, host, commandsText }: Invocation,
): Promise<number> {
  if (asksForText(argv)) {
    const outcome = asksForHelp(argv)
      ? undefined
      : readSettings(schemas, { argv, env: host.env, commandsText });
    host.stdout.write(outcome?.type === "print" ? outcome.text : helpText());
    return 0;
  }
  const search = await findServer({ schemas, argv }, host);
  const settings = commandSettings({ schemas, argv }, search, host);
  return await run(settings, { ...search, host, stop: stopSignal(host, new CanceledError(stopMessage)) });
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
