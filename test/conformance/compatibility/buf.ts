import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { ROOT } from "./frozen-release.ts";

/** Runs the buf that npm has installed, and throws its output if it fails. */
export async function runBuf(...args: string[]): Promise<void> {
  await promisify(execFile)(process.execPath, [join(ROOT, "node_modules", ".bin", "buf"), ...args]).catch(
    (error: Error & { stdout?: string }) => {
      throw new Error(`${error.message}${error.stdout ?? ""}`);
    },
  );
}
