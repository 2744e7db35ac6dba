import { spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "@jest/globals";

const HEARTH = join(import.meta.dirname, "..", "..", "scripts", "start.mjs");
const commands = [[], ["rebuild-index"], ["delete-profiles"]];

/** A special device on which every write fails as if the disk were full. */
const FULL = "/dev/full";

describe("a command whose output cannot be written", () => {
  it.each(commands.map((words) => ({ words })))("exits with its usual code: $words", ({ words }) => {
    const full = openSync(FULL, "w");
    try {
      const command = [HEARTH, ...words, "--no-such-setting=1"];
      const { status } = spawnSync(process.execPath, command, { stdio: ["ignore", full, full] });
      expect(status).toBe(2);
    } finally {
      closeSync(full);
    }
  });
});
