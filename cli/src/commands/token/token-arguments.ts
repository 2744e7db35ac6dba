import { parseArgs, type ParseArgsOptionsConfig } from "node:util";
import { maskTokens } from "@hearth/auth";
import { UsageError } from "../../command.ts";

const DEFAULT_FILE = "auth.yaml";

export const FILE_HELP = `  --file FILE          the server's -auth.file, and that flag works too (default: HEARTH_AUTH_FILE, or the
                       file that -config.file names, or ${DEFAULT_FILE})`;

const COMMON = {
  help: { type: "boolean", short: "h" },
  file: { type: "string" },
  "auth.file": { type: "string" },
  "config.file": { type: "string" },
  "config.expand-env": { type: "boolean" },
} as const;

interface Parsing<O> {
  args: string[];
  options: typeof COMMON & O;
  allowPositionals: true;
}
type FileFlags = ReturnType<typeof parseArgs<Parsing<object>>>["values"];

/** @throws {UsageError} if a flag is unknown or lacks its value. */
export function readArguments<O extends ParseArgsOptionsConfig>(
  argv: readonly string[],
  options: O,
): ReturnType<typeof parseArgs<Parsing<O>>> {
  // The server's flags are written with one dash, and its switches may have a value.
  const args = argv.map((argument) =>
    argument.replace(/^-(?=[a-z]{2})/u, "--").replace(/^(--config\.expand-env)=true$/u, "$1"),
  );
  try {
    return parseArgs<Parsing<O>>({ args, options: { ...COMMON, ...options }, allowPositionals: true });
  } catch (error) {
    throw usageError((error as Error).message.replace(/\. To specify a positional.*/u, ""));
  }
}

export function onlyName([name, ...rest]: readonly string[]): string {
  if (name === undefined) throw usageError("the token's name is missing");
  if (rest.length > 0)
    throw usageError(`unexpected argument ${rest[0]}; write lists with commas and no spaces`);
  return name;
}

export function usageError(problem: string): UsageError {
  return new UsageError(`${maskTokens(problem)}; see --help`);
}

/** Returns the path of the token file, with the same precedence as in the server. */
export async function authFilePath(flags: FileFlags, env: NodeJS.ProcessEnv): Promise<string> {
  const given = flags.file ?? flags["auth.file"] ?? (env["HEARTH_AUTH_FILE"] || undefined);
  if (given === "") throw usageError("--file is empty");
  if (given !== undefined) return given;
  const configFile = flags["config.file"] ?? env["HEARTH_CONFIG_FILE"];
  if (!configFile) return DEFAULT_FILE;
  // These modules load the settings of every service, which the other cases do not need.
  const { schemas } = await import("@hearth/standalone/settings");
  const { asUsageError, readSettings } = await import("../../settings/read-settings.ts");
  const argv = [`-config.file=${configFile}`, ...(flags["config.expand-env"] ? ["-config.expand-env"] : [])];
  try {
    const outcome = readSettings(schemas, { argv, env });
    if (outcome.type === "run" && outcome.settings.auth.file !== "") return outcome.settings.auth.file;
  } catch (error) {
    throw asUsageError(error);
  }
  throw usageError(`${configFile} does not set auth.file; add it there, or use --file`);
}
