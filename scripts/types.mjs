/**
 * Checks the types of the server, the UI and the browser tests. Arguments are passed to tsc.
 *
 *   npm run types -- [--pretty false]
 */
import { spawnSync } from "node:child_process";

for (const project of [".", "ui", "test/ui"]) {
  const { status } = spawnSync("tsc", ["--noEmit", "--project", project, ...process.argv.slice(2)], {
    stdio: "inherit",
    shell: process.platform === "win32",
  });
  if (status !== 0) process.exitCode = 1;
}
