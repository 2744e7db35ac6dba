import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { describe, expect, it } from "@jest/globals";

import { huntPlanted, type Hunted } from "./run-planted.ts";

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

describe("planted bugs", () => {
  it.each([
    "tombstone without a delay",
    "queries show deleted late data",
    "restore: compacted blocks stay out of the index",
    "removal: only the size of a successor is checked",
    "clock: log time follows a clock that is ahead",
  ])(
    "are found: %s",
    async (name) => {
      const hunted: Hunted[] = [];
      for await (const one of huntPlanted(100, name)) hunted.push(one);
      expect(hunted.map(({ bug, caught }) => ({ bug, isSeen: caught !== undefined }))).toEqual([
        { bug: name, isSeen: true },
      ]);
    },
    TIMEOUT_MS,
  );
});
