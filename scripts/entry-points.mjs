// What the scripts in this folder need in order to describe and run other programs. `launch.mjs`
// imports this file before the packages are installed, so it must not import any of them.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = fileURLToPath(new URL("..", import.meta.url));

/** `npm run tools` installs programs here, and the npm scripts have this folder on their PATH. */
export const TOOLS_BIN = join(
  process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
  "hearth",
  "tools",
  "bin",
);

/** The arguments that make Node run Jest. */
export const JEST = ["--experimental-vm-modules", "--no-warnings", "node_modules/jest/bin/jest.js"];

export function wantsHelp(args) {
  return args.includes("--help") || args.includes("-h");
}

/**
 * Returns the help text of a program, which is the block comment that opens its file, provided that
 * the comment shows an npm command. Any other program has to support `--help` itself.
 */
export function usageOf(path) {
  if (path.startsWith("node_modules/")) return undefined;
  const comment = /^\/\*\*\n(.*?\n) \*\//su.exec(readFileSync(join(ROOT, path), "utf8"))?.[1];
  return comment?.includes("  npm ") ? comment.replaceAll(/^ \* ?/gmu, "") : undefined;
}

/** Runs Node with the arguments in the root of the repository, and returns its exit code. */
export function runNode(args) {
  return spawnSync(process.execPath, args, { cwd: ROOT, stdio: "inherit" }).status ?? 1;
}

/**
 * Runs the program `file` with `args`, or prints its help text if they ask for it. This process is
 * replaced where that is possible, so that signals reach the program directly.
 */
export function runEntryPoint({ nodeFlags = [], file }, args) {
  const usage = wantsHelp(args) ? usageOf(file) : undefined;
  if (usage !== undefined) {
    process.stdout.write(usage);
    return 0;
  }
  const command = [...nodeFlags, join(ROOT, file), ...args];
  if (process.platform !== "win32") process.execve(process.execPath, [process.execPath, ...command]);
  return runNode(command);
}

/** Formats a table of `{ about, needs }` by name, as the scripts list what they can run. */
export function listOf(table) {
  const width = Math.max(...Object.keys(table).map((name) => name.length)) + 4;
  return Object.entries(table)
    .map(([name, { about, needs }]) => {
      const line = `  ${name}`.padEnd(width) + about;
      return needs === undefined ? line : `${line}\n${" ".repeat(width)}Needs ${needs}.`;
    })
    .join("\n");
}

/** Reports a name that is not in the table, and returns the exit code for wrong arguments. */
export function rejectName(kind, name, table) {
  console.error(`unknown ${kind} "${name}"; choose one of: ${Object.keys(table).join(", ")}`);
  return 2;
}
