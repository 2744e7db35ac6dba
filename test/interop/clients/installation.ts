import { createHash } from "node:crypto";
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import { findProgram } from "../../support/commands.ts";
import { runCommands } from "./shell.ts";

export const DEFAULT_CACHE_DIR = join(
  process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
  "hearth",
  "clients",
);
const TIMEOUT_MS = 30 * 60_000;

/** Describes how to install a profiler, together with the program that it will profile. */
export interface Installation {
  /** The name of the folder in the cache. */
  readonly name: string;
  /** The folder with the program, which is copied into the cache folder. */
  readonly sourceDir: string;
  /** The commands that must be on the PATH. */
  readonly tools: readonly string[];
  readonly download?: readonly string[];
  readonly build?: readonly string[];
}

/** Thrown if a sender cannot be installed on this machine, which is not a failure of Hearth. */
export class NotInstallableError extends Error {
  override readonly name = "NotInstallableError";
}

/**
 * Brings an installation in the cache up to date and returns its folder.
 *
 * @throws {NotInstallableError} if a tool is missing or a download fails. A failed build is an
 *   ordinary error, so that a mistake in one of our programs fails the suite.
 */
export async function install(
  installation: Installation,
  cacheDir: string,
  signal: AbortSignal,
): Promise<string> {
  const missing = installation.tools.filter((tool) => findProgram(tool) === undefined);
  if (missing.length > 0) throw new NotInstallableError(`not on the PATH: ${missing.join(", ")}`);

  const dir = join(cacheDir, installation.name);
  const stamp = join(dir, "installed.sha256");
  const hash = hashOf(installation);
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === hash) return dir;

  cpSync(installation.sourceDir, dir, { recursive: true });
  // Clear the stamp first, so that an interrupted update is not mistaken for a valid installation.
  writeFileSync(stamp, "");
  const options = { dir, timeoutMs: TIMEOUT_MS };
  try {
    await runCommands(installation.download ?? [], options, signal);
  } catch (error) {
    throw new NotInstallableError((error as Error).message, { cause: error });
  }
  await runCommands(installation.build ?? [], options, signal);
  writeFileSync(stamp, hash);
  return dir;
}

function hashOf(installation: Installation): string {
  const hash = createHash("sha256").update(JSON.stringify(installation));
  for (const entry of readdirSync(installation.sourceDir, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) hash.update(readFileSync(join(entry.parentPath, entry.name)));
  return hash.digest("hex");
}
