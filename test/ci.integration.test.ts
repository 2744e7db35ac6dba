/** Runs `.ci/run` with a stand-in for npm, to check how it counts and when it fails. */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";

import { afterAll, describe, expect, it } from "@jest/globals";

import { temporaryFolder } from "./support/temporary-folder.ts";

const ROOT = join(import.meta.dirname, "..");
const folder = temporaryFolder("ci");
afterAll(() => folder.remove());

/** Runs CI. Every step passes 10 tests, except for `step`, which runs the shell command `does`. */
function runWith(step: string, does: string): { status: number | null; stdout: string } {
  const npm = `#!/bin/sh
    report() { echo "$@" >> "$TEST_COUNTS_FILE"; }
    case "$*" in
      "${step}"*) ${does} ;;
      "run tools"*) ;;
      *) report 10 0 0 ;;
    esac`;
  writeFileSync(join(folder.path, "npm"), npm, { mode: 0o755 });
  return spawnSync(join(ROOT, ".ci", "run"), {
    encoding: "utf8",
    env: { PATH: `${folder.path}${delimiter}${process.env["PATH"]}` },
  });
}

function runCi(step: string, does: string): { status: number | null; lastLine: string | undefined } {
  const { status, stdout } = runWith(step, does);
  return { status, lastLine: stdout.trimEnd().split("\n").at(-1) };
}

describe(".ci/run", () => {
  it("adds up the tests of all steps", () => {
    expect(runCi("test", "report 7 0 0")).toEqual({ status: 0, lastLine: "77 passed, 0 failed, 0 skipped" });
  });

  it("repeats the failures after the last step", () => {
    const { stdout } = runWith("test", 'echo "FAIL a.test.ts" >> "$TEST_FAILURES_FILE"; exit 1');
    expect(stdout.split("━━").at(-1)).toContain("FAIL a.test.ts");
  });

  it.each([
    ["a tool cannot be installed", "run tools", "exit 1", "80 passed, 1 failed, 0 skipped"],
    ["a check before the tests fails", "test", "exit 1", "70 passed, 1 failed, 0 skipped"],
    ["tests fail", "test", "report 7 2 0; exit 1", "77 passed, 2 failed, 0 skipped"],
    ["tests are skipped", "test", "report 7 0 3", "77 passed, 1 failed, 3 skipped"],
    ["a suite runs no tests", "run suite -- alerts", "true", "70 passed, 1 failed, 0 skipped"],
    [
      "a suite crashes afterwards",
      "run suite -- ui",
      "report 7 0 0; exit 1",
      "77 passed, 1 failed, 0 skipped",
    ],
    ["it is stopped", "run suite -- ui", "kill $PPID", "20 passed, 1 failed, 0 skipped"],
  ])("fails, and still counts, if %s", (_name, step, does, lastLine) => {
    expect(runCi(step, does)).toEqual({ status: 1, lastLine });
  });
});
