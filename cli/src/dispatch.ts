import { commandLine, programName } from "@hearth/config/command-line";
import { closest, failureText } from "@hearth/errors";
import { printable, printableJson } from "@hearth/reports/text/printable";

import { COMMANDS, SERVER, type CommandRow, type CommandTable } from "./command-table.ts";
import { EXIT, UsageError } from "./command.ts";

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
  if (argv[0] === "help" ? namesNoCommand(argv.slice(1)) : argv.length === 1 && argv.some(isHelpFlag)) {
    host.stdout.write(overview(table));
    return EXIT.success;
  }
  const words = argv[0] === "help" ? [...argv.slice(1), "--help"] : argv;
  const call = findCall(words, table);
  if (!call) return handleUnknown(words, table, host);
  try {
    const { run } = await call.row.load();
    return await run({ name: call.name, argv: call.argv, host });
  } catch (error) {
    const message = failureText(error).split("\n").map(printable).join("\n");
    host.stderr.write(`${call.name}: ${message}\n`);
    if (asksForJson(call.argv)) host.stdout.write(`${printableJson({ error: { message } }, 0)}\n`);
    if (error instanceof UsageError) return EXIT.usage;
    // `instanceof` would require importing the reports, which slows down the server's start.
    if (error instanceof Error && error.name === "NoDataError") return EXIT.tooLittleData;
    return call.row === SERVER ? 1 : EXIT.failure;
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

function handleUnknown(words: readonly string[], table: CommandTable, host: NodeJS.Process): number {
  const family = Object.entries(table).filter(([name]) => name.startsWith(`${words[0]} `));
  if (family.length > 0 && namesNoCommand(words.slice(1))) {
    host.stdout.write(`Commands:\n${family.map(rowText).join("")}`);
    return words.some(isHelpFlag) ? EXIT.success : EXIT.usage;
  }
  const given = printable(words.slice(0, family.length > 0 ? 2 : 1).join(" "));
  const guess = closest(given, Object.keys(table));
  const advice = guess === undefined ? `see ${programName()} --help` : `did you mean "${guess}"?`;
  host.stderr.write(`hearth: unknown command "${given}"; ${advice}\n`);
  return EXIT.usage;
}

/** Looks for `--json` before any `--`. The parser cannot be used, because it may have failed. */
function asksForJson(argv: readonly string[]): boolean {
  const first = argv.find((argument) => ["--", "--json", "-json"].includes(argument));
  return first !== undefined && first !== "--";
}

function isHelpFlag(word: string): boolean {
  return /^--?h(?:elp)?$/u.test(word);
}

function namesNoCommand([first]: readonly string[]): boolean {
  return first === undefined || first.startsWith("-");
}

function overview(table: CommandTable): string {
  const program = programName();
  const groups = Map.groupBy(Object.entries(table), ([, { group }]) => group);
  return `Hearth stores profiles, and tells you which code made a service slower.

Usage: ${program} COMMAND [arguments] [flags]
       ${program} [flags]    runs the server; serve --help lists its flags

${Array.from(groups, ([group, rows]) => `${group}:\n${rows.map(rowText).join("")}`).join("\n")}
A source is a service, a label selector, or a profile file. Files need no
server. Commands call http://localhost:4040 unless --url or HEARTH_URL is set.

Examples:
  ${commandLine("changes", "checkout")}
  ${commandLine("top", "cpu.pprof")}
  ${commandLine("exec", "-- node app.js")}

Exit codes: 0 success, 1 a regression or problem was found, 2 invalid arguments,
3 failure, 4 too little data. Each command has its own --help.
`;
}

function rowText([name, { summary }]: readonly [string, CommandRow]): string {
  return `  ${name.padEnd(19)} ${summary}\n`;
}

/**
 * Keeps the process running if a write to stdout or stderr fails, for example because the log file
 * is on a full disk. The failed output is lost, but logging resumes as soon as writes succeed
 * again.
 */
function ignoreOutputErrors({ stdout, stderr }: Pick<NodeJS.Process, "stdout" | "stderr">): void {
  for (const output of [stdout, stderr]) output.on("error", () => undefined);
}
