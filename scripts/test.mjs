// Runs all checks, cheap ones first: generated code, types, lint, format, then every test.
// Arguments are passed on to Jest: `npm test -- libs/block -t "name of a test"`.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

// The tests start hundreds of processes and threads. A shared compile cache saves each of them from
// compiling the same sources again.
process.env["NODE_COMPILE_CACHE"] = join(import.meta.dirname, "..", "node_modules", ".cache", "hearth");

// Those servers start much faster from the bundle that the container image uses.
process.env["SERVER_BUNDLE"] = join(import.meta.dirname, "..", "dist", "start.js");

const jestArguments = process.argv.slice(2);
const steps = [
  { name: "generated code is fresh", command: "node", args: ["scripts/generate-proto.mjs", "--check"] },
  { name: "types", command: "tsc", args: ["--noEmit"] },
  { name: "types of the UI", command: "tsc", args: ["--noEmit", "--project", "ui"] },
  { name: "types of the browser tests", command: "tsc", args: ["--noEmit", "--project", "test/ui"] },
  { name: "lint", command: "oxlint", args: ["--type-aware", "--deny-warnings"] },
  { name: "format", command: "oxfmt", args: ["--check"] },
  { name: "bundle", command: "node", args: ["deploy/image/bundle.mjs"] },
  // Warm up the compile cache. We cannot rely on the tests to fill it, because Node only writes the
  // cache on a normal exit, and many tests kill the processes that they start.
  { name: "compile cache", command: "node", args: ["dist/start.js", "-version"] },
  {
    name: "tests",
    command: "node",
    args: ["--experimental-vm-modules", "--no-warnings", "node_modules/jest/bin/jest.js", ...jestArguments],
  },
];

for (const { name, command, args } of steps) {
  const startMs = performance.now();
  process.stderr.write(`\n── ${name}\n`);
  const { status } = spawnSync(command, args, { stdio: "inherit", shell: process.platform === "win32" });
  if (status !== 0) {
    process.stderr.write(`\n${name}: failed\n`);
    if (name !== "tests") process.stdout.write("0 passed, 1 failed\n");
    process.exit(status ?? 1);
  }
  // Jest's summary must be the last line of the output, so we do not print a duration after the
  // test step.
  if (name !== "tests") process.stderr.write(`   ${((performance.now() - startMs) / 1000).toFixed(1)} s\n`);
}
