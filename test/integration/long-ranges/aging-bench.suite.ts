import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, it } from "@jest/globals";

const PROGRAM = join(import.meta.dirname, "../../../bench/system/aging/run.ts");
const SMALL = ["--pods=2", "--cores=0.1", "--blocks=4", "--minutes=15", "--level=2"];
const TIMEOUT_MS = 120_000;

// The benchmark reads the costs of processes from `/proc`.
const describeOnLinux = process.platform === "linux" ? describe : describe.skip;

describeOnLinux("the benchmark `aging`", () => {
  it(
    "writes blocks for which a server gives the right total",
    async () => {
      const stdout = await bench([...SMALL, "--hours=0.5", "--ask=flame"]);
      expect(stdout).toMatch(/^0\.5 h flame +ok /mu);
    },
    TIMEOUT_MS,
  );

  it(
    "measures a merge and a rewrite",
    async () => {
      const stdout = await bench(["merge", ...SMALL]);
      expect(stdout).toMatch(/^merge: .* predicted \d+ MiB\nrewrite: .* predicted \d+ MiB$/mu);
    },
    TIMEOUT_MS,
  );
});

async function bench(args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [PROGRAM, ...args])).stdout;
}
