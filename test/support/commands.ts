import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";

const MAX_OUTPUT_BYTES = 64 * 2 ** 20;

/**
 * Searches for a program on the PATH and in `~/go/bin`, where `go install` puts binaries. Returns
 * the program's path, or undefined if the program is not found.
 */
export function findProgram(name: string): string | undefined {
  const folders = [...(process.env["PATH"] ?? "").split(delimiter), join(homedir(), "go", "bin")];
  return folders.map((folder) => join(folder, name)).find((path) => existsSync(path));
}

/**
 * Runs a program and returns its standard output.
 *
 * @throws if the exit code is not 0. The error message includes the program's output.
 */
export function runProgram(name: string, args: readonly string[], input = ""): Promise<string> {
  const path = findProgram(name);
  if (path === undefined)
    return Promise.reject(new Error(`${name} is not installed; see what npm run tools can install`));
  return new Promise((resolve, reject) => {
    const child = execFile(path, args, { maxBuffer: MAX_OUTPUT_BYTES }, (error, stdout) => {
      if (error) reject(new Error(`${error.message}${stdout}`));
      else resolve(stdout);
    });
    // Ignore write errors, which occur if the program exits without reading its input. Only the
    // exit code determines whether the program succeeded.
    child.stdin?.on("error", () => undefined).end(input);
  });
}
