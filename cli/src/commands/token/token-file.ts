import { shortHash, type TokenEntry } from "@hearth/auth";
import { Option } from "commander";

import { usageError } from "../../define-command.ts";

const DEFAULT_FILE = "auth.yaml";

export interface FileFlags {
  readonly file?: string;
  readonly "auth.file"?: string;
  readonly "config.file"?: string;
  readonly "config.expandEnv"?: string | true;
}

/** The server's flags work too, so that the command can be run with the same ones. */
export function fileOptions(): Option[] {
  return [
    new Option(
      "--file <file>",
      `the server's -auth.file (default: HEARTH_AUTH_FILE, the one that -config.file names, or ${DEFAULT_FILE})`,
    ),
    ...["--auth.file <file>", "--config.file <file>", "--config.expand-env [boolean]"].map((flags) =>
      new Option(flags).hideHelp(),
    ),
  ];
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
  const expands = flags["config.expandEnv"];
  const argv = [`-config.file=${configFile}`, ...(expands ? [`-config.expand-env=${expands}`] : [])];
  try {
    const outcome = readSettings(schemas, { argv, env });
    if (outcome.type === "run" && outcome.settings.auth.file !== "") return outcome.settings.auth.file;
  } catch (error) {
    throw asUsageError(error);
  }
  throw usageError(`${configFile} does not set auth.file; add it there, or use --file`);
}

/** Describes a token's entry, for lists and confirmations. */
export function describeToken({ name, grant, sha256, expiresUnixMs }: TokenEntry, nowMs: number) {
  const expiry =
    expiresUnixMs === Infinity ? "never" : new Date(expiresUnixMs).toISOString().replace(".000Z", "Z");
  return {
    name,
    tenants: grant.tenants === "all" ? "all" : [...grant.tenants].join(",") || "none",
    roles: [...grant.roles].join(",") || "none",
    hashes: sha256.map(shortHash).join(","),
    expires: expiresUnixMs <= nowMs ? `${expiry} (expired)` : expiry,
  };
}

export const RELOAD_NOTE =
  "Running servers notice the change within -auth.reload-period, by default 10 seconds.\n" +
  "On Kubernetes, upload the Secret first, and allow two minutes.";
