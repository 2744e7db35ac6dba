import type {
  GetMetricHistoryResponse,
  ListProcessesResponse,
  ListRefusedPushesResponse,
  Process,
} from "@hearth/proto/hearth/v1";

import type { Json } from "./json.ts";

export type Cluster = Json<ListProcessesResponse> &
  Json<GetMetricHistoryResponse> & {
    /** Undefined without authentication. */
    readonly refused?: Json<ListRefusedPushesResponse> | undefined;
  };

const BACKLOG_SECONDS = 15 * 60;
/** The slowest agents push once per minute. */
const RECENT_REFUSAL_MS = 120_000;

export function isReady({ state }: Json<Process>): boolean {
  return state === "PROCESS_STATE_READY";
}

export function stateOf({ state = "" }: Json<Process>): string {
  return state.replace("PROCESS_STATE_", "").replace("_", " ").toLowerCase();
}

/** Describes the installation's worst problem, if it has any. */
export function clusterProblem({
  processes = [],
  missingParts = [],
  current = {},
  refused = {},
}: Cluster): string | undefined {
  // A process that is missing, unreachable or a metastore is usually why others are not ready.
  if (missingParts.length > 0) return `No ${missingParts[0]} is running`;
  const failing =
    processes.find(({ state }) => state === "PROCESS_STATE_UNREACHABLE") ??
    processes.find((each) => !isReady(each) && each.parts?.includes("metastore")) ??
    processes.find((each) => !isReady(each));
  if (failing) return `${processes.length === 1 ? "The server" : failing.name} is ${stateOf(failing)}`;
  if (current.quarantinedBlocks || processes.some((each) => each.damagedBlockCount))
    return "Some blocks are damaged";
  if (current.rejectedReadsPerSecond) return "Query backends are overloaded";
  if ((current.oldestWaitingSeconds ?? 0) > BACKLOG_SECONDS) return "Compaction is falling behind";
  const isRefusing = refused.senders?.some(
    ({ lastTimeMs }) => Number(refused.nowMs) - Number(lastTimeMs) < RECENT_REFUSAL_MS,
  );
  return isRefusing ? "Some pushes are refused for their credentials" : undefined;
}
