/**
 * Records a plain `go test -bench` and a Node.js program many times, and counts how often `hearth
 * check` is wrong when it compares single runs.
 *
 *   npm run suite -- gate [--pairs 50] [--planted 10] [--folder FOLDER]
 *
 * Runs that are already in the folder are reused. The exit code is 1 if more than one in 25 pairs
 * of identical code fails the check, or if more than one in ten planted regressions is not called
 * one. So the suite also fails on a machine whose speed halves from one run to the next.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { runInProcess } from "../../cli/test/run-in-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const PROGRAMS = join(import.meta.dirname, "programs");

const { values } = parseArgs({
  options: {
    pairs: { type: "string", default: "50" },
    planted: { type: "string", default: "10" },
    folder: { type: "string" },
  },
});
const temporary = temporaryFolder("gate");
const folder = values.folder ?? temporary.path;
mkdirSync(folder, { recursive: true });

const RECORDERS = {
  go(path: string, env: NodeJS.ProcessEnv): void {
    const args = ["test", "-bench", ".", "-cpuprofile", `${path}.pprof`, "-o", join(folder, "test")];
    writeFileSync(`${path}.txt`, execFileSync("go", args, { cwd: join(PROGRAMS, "go"), env }));
  },
  node(path: string, env: NodeJS.ProcessEnv): void {
    const flags = ["--cpu-prof", "--cpu-prof-dir=/", `--cpu-prof-name=${path}.cpuprofile`];
    execFileSync(process.execPath, [...flags, join(PROGRAMS, "orders.mjs")], { env });
  },
};

function recorded(language: keyof typeof RECORDERS, variant: string, number: number): string {
  const path = join(folder, `${language}-${variant}-${number}`);
  const file = `${path}.${language === "go" ? "pprof" : "cpuprofile"}`;
  if (!existsSync(file)) RECORDERS[language](path, { ...process.env, VARIANT: variant });
  return file;
}

let failedCount = 0;
for (const language of ["go", "node"] as const) {
  for (const variant of ["same", "audit", "double"]) {
    const count = Number(variant === "same" ? values.pairs : values.planted);
    let wrongCount = 0;
    let undecidedCount = 0;
    for (let number = 0; number < count; number++) {
      // Each run of identical code is compared with the next one.
      const a = recorded(language, variant === "same" ? variant : `before-${variant}`, number);
      const b = recorded(language, variant, variant === "same" ? number + 1 : number);
      const { exitCode, stdout } = await runInProcess(["check", a, b]);
      if (exitCode === (variant === "same" ? 0 : 1)) continue;
      wrongCount++;
      if (exitCode === 4) undecidedCount++;
      process.stdout.write(`${a} ${b}\n${stdout}\n`);
    }
    if (wrongCount > count / (variant === "same" ? 25 : 10)) failedCount++;
    const wrong = `${wrongCount} of ${count} ${variant === "same" ? "false alarms" : "missed"}`;
    process.stdout.write(`${language}, ${variant}: ${wrong}, ${undecidedCount} of them as "Cannot tell"\n`);
  }
}
temporary.remove();
process.stdout.write(`${6 - failedCount} passed, ${failedCount} failed\n`);
process.exitCode = failedCount > 0 ? 1 : 0;
