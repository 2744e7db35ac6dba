import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { cleanEnvironment } from "../support/clean-environment.ts";

const HEARTH = process.env["SERVER_BUNDLE"] ?? join(import.meta.dirname, "..", "..", "scripts", "start.mjs");

export interface CommandResult {
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Runs the `rebuild-index` command with the given flags. The script is invoked directly rather than
 * through npm, and does not inherit any Hearth settings from the developer's environment.
 */
export async function runRebuildCommand(flags: readonly string[]): Promise<CommandResult> {
  const env = cleanEnvironment();
  const child = spawn(process.execPath, [HEARTH, "rebuild-index", ...flags], {
    env,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const printed = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) {
    child[name].setEncoding("utf8").on("data", (text: string) => {
      printed[name] += text;
    });
  }
  await once(child, "close");
  return { exitCode: child.exitCode, ...printed };
}
