import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { ROOT } from "./entry-points.mjs";

/**
 * Builds the bundle that we ship, and sets the environment so that tests start their servers from
 * it. Returns whether that worked, and otherwise prints why not.
 */
export async function useServerBundle() {
  // Tests start many processes and threads, which need not compile the same code again.
  process.env["NODE_COMPILE_CACHE"] = join(ROOT, "node_modules", ".cache", "hearth");
  process.env["SERVER_BUNDLE"] = join(ROOT, "dist", "start.js");
  const node = (...args) => promisify(execFile)(process.execPath, args, { cwd: ROOT });
  try {
    await node("deploy/image/bundle.mjs");
    // Node writes the cache only on a normal exit, and many tests kill what they start.
    await node("dist/start.js", "-version");
    return true;
  } catch (error) {
    console.error(`bundle: failed\n${error.message}`);
    return false;
  }
}
