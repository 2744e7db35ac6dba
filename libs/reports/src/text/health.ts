import type {
  GetMetricHistoryResponse,
  ListProcessesResponse,
  ListRejectedPushesResponse,
  Process,
} from "@hearth/proto/hearth/v1";

import type { Json } from "./api.ts";
import { formatBytes } from "./numbers.ts";
import { formatDuration } from "./times.ts";

export type Cluster = Json<ListProcessesResponse> &
  Json<GetMetricHistoryResponse> & {
    /** Undefined without authentication. */
    readonly rejected?: Json<ListRejectedPushesResponse> | undefined;
  };

const BACKLOG_SECONDS = 15 * 60;
/** The slowest agents push once per minute. */
const RECENT_REJECTION_MS = 120_000;
/**
 * Tolerated clock skew. Some reported times come from the last heartbeat, so they always differ.
 */
const MAX_CLOCK_GAP_MS = 60_000;
const YEAR_SECONDS = 365 * 86_400;

const REASONS: Readonly<Record<string, { readonly title: string; readonly remedy: string }>> = {
  no_credentials: {
    title: "No token",
    remedy:
      "Give the agent a token as its Basic password. Some SDKs send it only if the user name is set too.",
  },
  invalid_token: {
    title: "Unknown or revoked token",
    remedy: "Check the agent’s token for typos, or give it a new one.",
  },
  expired_token: {
    title: "Expired token",
    remedy: "Give the agent a new token, or move the date “expires” in -auth.file.",
  },
  invalid_session: { title: "Ended session", remedy: "Send a token instead of a browser’s cookie." },
  wrong_tenant: {
    title: "Wrong tenant",
    remedy: "Correct the agent’s tenant ID, or add that tenant to the token in -auth.file.",
  },
  missing_role: {
    title: "Missing role",
    remedy: "Give the agent a token that has the role write in its tenant.",
  },
};

export function isReady({ state }: Json<Process>): boolean {
  return state === "PROCESS_STATE_READY";
}

export function stateOf({ state = "" }: Json<Process>): string {
  return state.replace("PROCESS_STATE_", "").replace("_", " ").toLowerCase();
}

/** Says how fast the bucket grows and, if it is on a local disk, when that will be full. */
export function describeStorage({ current = {} }: Cluster): string {
  const { dailyGrowthBytes, diskFreeBytes = 0, diskFullSeconds = 0 } = current;
  const growth = dailyGrowthBytes
    ? `Growth: ${formatBytes(dailyGrowthBytes)} per day, before retention.`
    : "Growth per day: cannot tell yet; that takes three hours of recent profiles.";
  if (!diskFreeBytes) return diskFullSeconds ? `${growth} The disk is full.` : growth;
  const start = `${growth} The disk has ${formatBytes(diskFreeBytes)} free`;
  if (!dailyGrowthBytes) return `${start}.`;
  if (!diskFullSeconds) return `${start}, and at this rate, retention keeps it from getting full.`;
  const time =
    diskFullSeconds > YEAR_SECONDS ? "over a year" : `about ${formatDuration(1000 * diskFullSeconds)}`;
  return `${start}, and at this rate, it will be full in ${time}.`;
}

/** Describes the installation's worst problem, if it has any. */
export function clusterProblem({
  processes = [],
  missingComponents = [],
  current = {},
  rejected = {},
}: Cluster): string | undefined {
  // A process that is missing, unreachable or a metastore is usually why others are not ready.
  if (missingComponents.length > 0) return `No ${missingComponents[0]} is running`;
  const leaderless = leaderProblem(processes);
  if (leaderless) return leaderless;
  const failing =
    processes.find(({ state }) => state === "PROCESS_STATE_UNREACHABLE") ??
    processes.find((each) => !isReady(each) && each.components?.includes("metastore")) ??
    processes.find((each) => !isReady(each));
  if (failing) return `${processes.length === 1 ? "The server" : failing.name} is ${stateOf(failing)}`;
  if (processes.some((each) => each.indexProblem)) return "The index is behind the bucket";
  const clocks = processes.filter(({ timeMs }) => Number(timeMs) > 0);
  clocks.sort((a, b) => Number(a.timeMs) - Number(b.timeMs));
  const gapMs = Number(clocks.at(-1)?.timeMs ?? 0) - Number(clocks[0]?.timeMs ?? 0);
  if (gapMs > MAX_CLOCK_GAP_MS)
    return `The clock of ${clocks.at(-1)?.name} is ${formatDuration(gapMs)} ahead of ${clocks[0]?.name}`;
  if (current.quarantinedBlocks || processes.some((each) => each.corruptBlockCount))
    return "Some blocks are corrupt";
  if (current.rejectedReadsPerSecond) return "Query backends are overloaded";
  if ((current.oldestWaitingSeconds ?? 0) > BACKLOG_SECONDS) return "Compaction is falling behind";
  const isRejecting = rejected.senders?.some(
    ({ lastTimeMs }) => Number(rejected.nowMs) - Number(lastTimeMs) < RECENT_REJECTION_MS,
  );
  return isRejecting ? "Some pushes are rejected for their credentials" : undefined;
}

/** Only the metastore's leader reports the blocks and the backlog of compaction. */
export function hasLeader({ processes = [] }: Cluster): boolean {
  return processes.some(({ isMetastoreLeader }) => isMetastoreLeader);
}

/** Without a leader, most processes are not ready, and naming one of them would mislead. */
function leaderProblem(processes: readonly Json<Process>[]): string | undefined {
  const nodes = processes.filter(({ components }) => components?.includes("metastore"));
  if (hasLeader({ processes }) || nodes.some(isReady)) return undefined;
  const upCount = nodes.filter(({ state }) => state !== "PROCESS_STATE_UNREACHABLE").length;
  if (nodes.length > 1 && 2 * upCount <= nodes.length)
    return `The metastore has lost its majority: ${upCount} of ${nodes.length} nodes running`;
  // We may not see all nodes, and those that have lost their disks do run.
  const isLeaderless = nodes.some(({ problem }) => problem?.includes("the metastore has no leader"));
  return isLeaderless ? "The metastore has no leader, and may have lost its majority" : undefined;
}

type RejectedSender = NonNullable<NonNullable<Cluster["rejected"]>["senders"]>[number];

/** Says why a sender's credentials were rejected, what to do about it, and who the sender is. */
export function describeRejectedSender(
  sender: RejectedSender,
): Record<"title" | "remedy" | "origin", string> {
  const { reason = "", tokenName, address = "", forwardedFor, userAgent } = sender;
  const { title, remedy } = REASONS[reason] ?? { title: reason, remedy: "" };
  const route = forwardedFor ? `${forwardedFor} via ${address}` : address;
  return {
    title: tokenName ? `${title} (token “${tokenName}”)` : title,
    remedy,
    origin: userAgent ? `${route} (${userAgent})` : route,
  };
}
