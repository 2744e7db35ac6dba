/**
 * Runs the checks, cheap ones first, and stops at the first that fails: generated code, types,
 * lint, format, then the tests. Arguments are passed on to Jest.
 *
 *   npm test -- [part of a path] [-t "part of a test name"]
 *
 * The last line counts the tests. `npm run suite` lists the longer suites.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { JEST } from "./entry-points.mjs";

// The tests start hundreds of processes and threads. A shared compile cache saves each of them from
// compiling the same sources again.
process.env["NODE_COMPILE_CACHE"] = join(import.meta.dirname, "..", "node_modules", ".cache", "hearth");

// Those servers start much faster from the bundle that the container image uses.
process.env["SERVER_BUNDLE"] = join(import.meta.dirname, "..", "dist", "start.js");

const steps = [
  { name: "generated code is fresh", command: "node", args: ["scripts/generate.mjs", "--check"] },
  { name: "types", command: "node", args: ["scripts/types.mjs"] },
  { name: "lint", command: "oxlint", args: ["--type-aware", "--deny-warnings"] },
  { name: "format", command: "oxfmt", args: ["--check"] },
  { name: "bundle", command: "node", args: ["deploy/image/bundle.mjs"] },
  // Warm up the compile cache. We cannot rely on the tests to fill it, because Node only writes the
  // cache on a normal exit, and many tests kill the processes that they start.
  { name: "compile cache", command: "node", args: ["dist/start.js", "-version"] },
  { name: "tests", command: "node", args: [...JEST, ...process.argv.slice(2)] },
];

for (const { name, command, args } of steps) {
  const startMs = performance.now();
  process.stderr.write(`\n── ${name}\n`);
  const { status } = spawnSync(command, args, { stdio: "inherit", shell: process.platform === "win32" });
  if (status !== 0) {
    process.stderr.write(`\n${name}: failed\n`);
    if (name !== "tests") process.stdout.write("0 passed, 1 failed, 0 skipped\n");
    process.exit(status ?? 1);
  }
  // Jest's summary must be the last line of the output, so we do not print a duration after the
  // test step.
  if (name !== "tests") process.stderr.write(`   ${((performance.now() - startMs) / 1000).toFixed(1)} s\n`);
}
