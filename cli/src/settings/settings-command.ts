import type { AllSettings, Setting } from "@hearth/config";
import { CanceledError } from "@hearth/errors";
import { Option } from "commander";
import { EXIT, stopSignal, type Command, type Invocation } from "../command.ts";
import { parserOf, type Syntax } from "../define-command.ts";
import { Terminal } from "../output/terminal.ts";
import type { CommandSchemas } from "./command-settings.ts";
import { commandSettings, findServer, type ServerLookup } from "./find-server.ts";
import { asUsageError, readSettings } from "./read-settings.ts";

export interface SettingsCommand<S extends CommandSchemas> extends Pick<
  Syntax,
  "description" | "examples" | "notes"
> {
  readonly schemas: S;
  /** The settings that the help lists. */
  readonly relevant: readonly Setting<unknown>[];
  /** The message to print if the command is interrupted by SIGINT or SIGTERM. */
  readonly stopMessage: string;
  /** Runs the command and returns its exit code. */
  readonly run: (settings: AllSettings<S>, context: SettingsContext<S>) => Promise<number>;
}

export interface SettingsContext<S extends CommandSchemas> extends ServerLookup<S> {
  readonly host: NodeJS.Process;
  readonly terminal: Terminal;
  readonly stop: AbortSignal;
}

/**
 * Defines a command that works with the server's settings. If the server that it is meant for runs
 * on this machine, it gets that server's settings. Otherwise, it accepts the server's flags and
 * configuration file.
 */
export function settingsCommand<S extends CommandSchemas>(command: SettingsCommand<S>): Command {
  const notes = [
    "The command accepts all flags of the server, with one dash or two.",
    ...(command.notes ?? []),
  ];
  const syntax = { ...command, notes, options: command.relevant.map(optionOf) };
  const run = async (invocation: Invocation): Promise<number> => {
    if (!asksForHelp(invocation.argv)) {
      return await runWithSettings(command, invocation).catch((error: unknown) => {
        throw asUsageError(error);
      });
    }
    parserOf(syntax, invocation).outputHelp();
    return EXIT.success;
  };
  return Object.assign(run, { parser: () => parserOf(syntax) });
}

async function runWithSettings<S extends CommandSchemas>(
  { schemas, stopMessage, run }: SettingsCommand<S>,
  { host, ...invocation }: Invocation,
): Promise<number> {
  const argv = invocation.argv.filter((argument) => !/^--?json$/u.test(argument));
  const outcome = asksForServerInfo(argv) ? readSettings(schemas, { argv, env: host.env }) : undefined;
  if (outcome?.type === "print") {
    host.stdout.write(outcome.text);
    return EXIT.success;
  }
  const terminal = new Terminal(host, argv.length < invocation.argv.length);
  const search = await findServer({ schemas, argv }, host);
  const settings = commandSettings({ schemas, argv }, search, host);
  return await run(settings, {
    ...search,
    host,
    terminal,
    stop: stopSignal(host, new CanceledError(stopMessage)),
  });
}

/** Describes a setting for the help. The server's own parser reads it. */
function optionOf({ flag, kind, doc, ...field }: Setting<unknown>): Option {
  const printed = kind.print(field.default);
  const hasDefault = !["", "false", "0"].includes(printed);
  return new Option(
    `--${flag}${kind.name === "bool" ? "" : " <value>"}`,
    hasDefault ? `${doc} (default: ${printed})` : doc,
  );
}

function asksForServerInfo(argv: readonly string[]): boolean {
  return argv.some((argument) => /^--?(?:help-all|modules|version)(?:=|$)/u.test(argument));
}

/** Returns whether the arguments include a help flag: `-h`, `-help`, `--h` or `--help`. */
export function asksForHelp(argv: readonly string[]): boolean {
  return argv.some((argument) => /^--?(?:help|h)$/u.test(argument));
}
