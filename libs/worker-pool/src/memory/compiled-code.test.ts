import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "@jest/globals";

const PROGRAM = fileURLToPath(new URL("../../test/pausing-process.ts", import.meta.url));

// The second row shows that the test can see a loss.
it.each([
  { kind: "usual", code: true },
  { kind: "forced", code: false },
])(
  "the $kind collection frees garbage, and keeps optimized code: $code",
  async ({ kind, code }) => {
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [
      "--allow-natives-syntax",
      PROGRAM,
      kind,
    ]);
    expect({ survivors: JSON.parse(stdout), stderr }).toEqual({
      survivors: { code, garbage: false },
      stderr: "",
    });
  },
  60_000,
);
