import { spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "@jest/globals";

const entries = ["main", "rebuild-index", "recover-metastore", "delete-profiles"];

/** A special device on which every write fails as if the disk were full. */
const FULL = "/dev/full";

describe("a command whose output cannot be written", () => {
  it.each(entries)("exits with its usual code: %s", (entry) => {
    const full = openSync(FULL, "w");
    try {
      const command = [join(import.meta.dirname, `${entry}.ts`), "--no-such-setting=1"];
      const { status } = spawnSync(process.execPath, command, { stdio: ["ignore", full, full] });
      expect(status).toBe(2);
    } finally {
      closeSync(full);
    }
  });
});
