import { readFile } from "node:fs/promises";
import { parseAuthFile } from "@hearth/auth";
import { commandLine, fileProblem } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import { systemClock } from "@hearth/runtime";
import type { Invocation } from "../../command.ts";
import { authFilePath, FILE_HELP, readArguments, usageError } from "./token-arguments.ts";
import { tokenFacts } from "./token-text.ts";

const LIST_TOKENS_HELP = `Usage of token list:
Checks the token file, and lists its tokens with the start of each hash. The tokens themselves are not stored.

  ${commandLine("token list")}

${FILE_HELP}

Exit codes: 0 success, 1 the file is missing or invalid, 2 invalid arguments.
`;

const COLUMNS = ["name", "tenants", "roles", "hashes", "expires"] as const;

export async function run({ argv, host }: Invocation): Promise<number> {
  const { values, positionals } = readArguments(argv, {});
  if (values.help) {
    host.stdout.write(LIST_TOKENS_HELP);
    return 0;
  }
  if (positionals.length > 0) throw usageError(`unexpected argument ${positionals[0]}`);
  const path = await authFilePath(values, host.env);
  const text = await readFile(path, "utf8").catch((error: unknown) => {
    throw new FailedPreconditionError(fileProblem("--file", path, error));
  });
  const facts = parseAuthFile(path, text).tokens.map((entry) => tokenFacts(entry, systemClock.nowMs()));
  const rows = [
    COLUMNS.map((column) => column.toUpperCase()),
    ...facts.map((each) => COLUMNS.map((column) => each[column])),
  ];
  const widths = COLUMNS.map((_, at) => rows.reduce((width, row) => Math.max(width, row[at]!.length), 0));
  const lines = rows.map((row) => row.map((cell, at) => cell.padEnd(widths[at]!)).join("  "));
  host.stdout.write(lines.map((line) => `${line.trimEnd()}\n`).join(""));
  return 0;
}
