import { createHash } from "node:crypto";

import { encodeState } from "../../src/state/snapshot-codec.ts";
import type { StateCapture } from "../../src/state/metastore-state.ts";

/** Returns the hex-encoded SHA-256 hash of the state. */
export function hashOfState(capture: StateCapture): string {
  const hash = createHash("sha256");
  for (const frame of encodeState(capture)) hash.update(frame);
  return hash.digest("hex");
}
