import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { describe, expect, it } from "@jest/globals";

import { huntPlanted } from "./run-planted.ts";

const run = promisify(execFile);

/** The number of seeds in this short run. Use `npm run simulate:pipeline` for longer runs. */
const SEEDS = 50;
const TIMEOUT_MS = 240_000;

describe("the simulated pipeline with faults", () => {
  // Run the simulator in a separate process, because it is faster without Jest's source transform.
  it(
    "breaks no rule, and covers all required events",
    async () => {
      const args = ["--no-warnings", join(import.meta.dirname, "run.ts"), "--seeds", String(SEEDS)];
      const { stdout } = await run(process.execPath, args);
      expect(stdout).toMatch(new RegExp(`^${SEEDS} seeds from 0: .* 0 failures$`, "mu"));
      expect(stdout).not.toMatch(/^too rare/mu);
    },
    TIMEOUT_MS,
  );
});

// This shows that the simulator can fail. The nightly run plants all of the bugs.
it(
  "finds a planted bug",
  async () => {
    const bug = "tombstone without a delay";
    expect(await Array.fromAsync(huntPlanted(100, bug))).toMatchObject([{ bug, caught: expect.any(String) }]);
  },
  TIMEOUT_MS,
);
