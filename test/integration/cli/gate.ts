/**
 * Runs `hearth gate` many times on a Go benchmark and on a Node.js program, beside two busy loops,
 * and counts how often it is wrong.
 *
 *   npm run suite -- gate [--pairs 50] [--planted 50] [--busy 2] [--only go|node]
 *
 * The exit code is 1 if more than one in 50 pairs of identical code does not pass, or if more than
 * one in 50 regressions of 20% is not called one.
 */
import { spawn, spawnSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { temporaryFolder } from "../../support/temporary-folder.ts";
import { HEARTH } from "./transcript.ts";

const PROGRAMS = join(import.meta.dirname, "programs");
/** Each program reads its variant from the environment, which a copy replaces with a constant. */
const LANGUAGES = {
  go: {
    command: ["go", "test", "-C", "go", "-bench", "."],
    file: "go/main.go",
    variant: 'os.Getenv("VARIANT")',
  },
  node: { command: [process.execPath, "orders.mjs"], file: "orders.mjs", variant: 'process.env["VARIANT"]' },
};

const { values } = parseArgs({
  options: {
    pairs: { type: "string", default: "50" },
    planted: { type: "string", default: "50" },
    busy: { type: "string", default: "2" },
    only: { type: "string" },
  },
});
using resources = new DisposableStack();
const folder = resources.adopt(temporaryFolder("gate"), (each) => each.remove()).path;
for (let i = 0; i < Number(values.busy); i++)
  resources.use(spawn("sh", ["-c", "while :; do :; done"], { stdio: "ignore" }));
for (const name of ["base", "same", "audit"]) cpSync(PROGRAMS, join(folder, name), { recursive: true });

const outcomes: boolean[] = [];
for (const [language, { command, file, variant }] of Object.entries(LANGUAGES)) {
  if (language !== (values.only ?? language)) continue;
  const source = readFileSync(join(PROGRAMS, file), "utf8");
  writeFileSync(join(folder, "audit", file), source.replace(variant, `${variant} + "audit"`));
  for (const [build, count, expected] of [
    ["same", Number(values.pairs), 0],
    ["audit", Number(values.planted), 1],
  ] as const) {
    const results = Array.from({ length: count }, () => runGate(build, command));
    const wrongCount = results.filter(({ status }) => status !== expected).length;
    const changes = results.map(({ change }) => 100 * change).sort((x, y) => x - y);
    const range = [0, count >> 1, count - 1].map((i) => changes[i]?.toFixed(1)).join(", ");
    process.stdout.write(
      `${language}, ${build}: ${wrongCount} of ${count} wrong; least, median and most change in percent: ${range}\n`,
    );
    outcomes.push(wrongCount <= count / 50);
  }
}
const failedCount = outcomes.filter((hasPassed) => !hasPassed).length;
process.stdout.write(`${outcomes.length - failedCount} passed, ${failedCount} failed\n`);
process.exitCode = failedCount > 0 ? 1 : 0;

function runGate(build: string, command: readonly string[]): { status: number | null; change: number } {
  const args = [
    ...HEARTH.slice(1),
    "gate",
    "--json",
    join(folder, "base"),
    join(folder, build),
    "--",
    ...command,
  ];
  const { status, stdout, stderr } = spawnSync(HEARTH[0]!, args, {
    encoding: "utf8",
    env: { ...process.env, VARIANT: "" },
  });
  if (status !== 0 && status !== 1) process.stdout.write(stdout + stderr);
  const { results } = JSON.parse(stdout || "{}") as { results?: { change: number }[] };
  return { status, change: results?.[0]?.change ?? NaN };
}
