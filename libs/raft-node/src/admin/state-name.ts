import type { LogRole } from "../replicated-log/replicated-log.ts";

/** Maps each role to the state name that dashboards and tools expect. */
export const STATE_NAMES: Readonly<Record<LogRole, string>> = {
  starting: "Follower",
  follower: "Follower",
  candidate: "Candidate",
  leader: "Leader",
  corrupt: "Corrupt",
  failed: "Failed",
  stopped: "Shutdown",
};
