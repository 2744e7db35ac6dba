import { programName } from "@hearth/config/command-line";
import { failureText } from "@hearth/errors";
import { COMMANDS, SERVER, type CommandRow, type CommandTable } from "./command-table.ts";
import { UsageError } from "./command.ts";
import { ignoreOutputErrors } from "./ignore-output-errors.ts";

interface Call {
  /** The name that error messages begin with. */
  readonly name: string;
  readonly row: CommandRow;
  readonly argv: readonly string[];
}

/**
 * Runs the command that the arguments name, or the server if they begin with a flag.
 *
 * @param argv - the arguments after the program's name.
 * @returns the exit code.
 */
export async function dispatch(
  argv: readonly string[],
  host: NodeJS.Process,
  table: CommandTable = COMMANDS,
): Promise<number> {
  ignoreOutputErrors(host);
  const commandsText = (): string => listCommands({ "[flags]": SERVER, ...table });
  if (argv[0] === "help" && namesNoCommand(argv.slice(1))) {
    host.stdout.write(`${commandsText()}For the flags of the server, run: ${programName()} -help\n`);
    return 0;
  }
  const words = argv[0] === "help" ? [...argv.slice(1), "--help"] : argv;
  const call = findCall(words, table);
  if (!call) {
    const group = Object.entries(table).filter(([name]) => name.startsWith(`${words[0]} `));
    if (group.length > 1 && namesNoCommand(words.slice(1))) {
      host.stdout.write(listCommands(Object.fromEntries(group)));
      return words.some((word) => /^--?h(?:elp)?$/u.test(word)) ? 0 : 2;
    }
    const names = Object.keys(table).join(", ");
    host.stderr.write(
      `hearth: unknown command "${words.slice(0, group.length > 1 ? 2 : 1).join(" ")}"; the commands are: ${names}\n`,
    );
    return 2;
  }
  try {
    const { run } = await call.row.load();
    return await run({ argv: call.argv, host, commandsText });
  } catch (error) {
    host.stderr.write(`${call.name}: ${failureText(error)}\n`);
    return error instanceof UsageError ? 2 : 1;
  }
}

function findCall(argv: readonly string[], table: CommandTable): Call | undefined {
  if (namesNoCommand(argv)) return { name: "hearth", row: SERVER, argv };
  for (const [name, row] of Object.entries(table)) {
    const words = name.split(" ");
    if (words.every((word, index) => argv[index] === word))
      return { name, row, argv: argv.slice(words.length) };
  }
  return undefined;
}

function namesNoCommand([first]: readonly string[]): boolean {
  return first === undefined || first.startsWith("-");
}

function listCommands(table: CommandTable): string {
  const program = programName();
  const lines = Object.entries(table).map(
    ([name, { summary }]) => `  ${program} ${name.padEnd(20)} ${summary}\n`,
  );
  return `Usage of hearth:\n${lines.join("")}\nEach command has its own -help.\n`;
}
