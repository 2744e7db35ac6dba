import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

/** The maintenance commands, with a description of each for `-help`. */
export const COMMANDS = {
  "storage check": "check access to the bucket",
  "delete-profiles": "delete profiles on request",
  "rebuild-index": "restore the metastore's index from the bucket",
  "recover-metastore": "continue after most metastore nodes were lost",
} as const;

export type CommandName = keyof typeof COMMANDS;

/**
 * Returns what to type to run Hearth in the place where this process runs. The image has `hearth`
 * but no npm, and a clone has npm but no `hearth`.
 */
export function programName(path = process.env["PATH"] ?? ""): "hearth" | "npm start --" {
  const isInstalled = path.split(delimiter).some((dir) => dir !== "" && existsSync(join(dir, "hearth")));
  return isInstalled ? "hearth" : "npm start --";
}

/**
 * Returns a command as the reader must type it. Every message that recommends a command has to use
 * this function or {@link commandForThisServer}; `test/commands.test.ts` checks that.
 */
export function commandLine(name: CommandName, ...flags: readonly string[]): string {
  return [programName(), name, ...flags].join(" ");
}

/**
 * Like {@link commandLine}, for a command that must act on this running server. A container holds
 * only one server, but several can run from one clone, so there the command names the process.
 */
export function commandForThisServer(name: CommandName, ...flags: readonly string[]): string {
  return commandLine(name, ...flags, ...(programName() === "hearth" ? [] : [`-server-pid=${process.pid}`]));
}
