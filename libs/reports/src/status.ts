import { toJson } from "@bufbuild/protobuf";
import { DomainError, isRetryable } from "@hearth/errors";
import { ClusterService } from "@hearth/proto/hearth/v1";

import { fetchArrivals, summarizeArrivals } from "./arrivals.ts";
import { paragraph, table, value, type Block, type Report } from "./report.ts";
import type { Server } from "./server.ts";
import { arrivalsProblem } from "./text/arrivals.ts";
import {
  clusterProblem,
  hasLeader,
  describeRejectedSender,
  describeStorage,
  isReady,
  stateOf,
  type Cluster,
} from "./text/health.ts";
import { formatBytes, formatCount, formatNumber } from "./text/numbers.ts";
import { formatAgo, formatDuration } from "./text/times.ts";

const MAX_SENDERS = 10;

export interface Status {
  /** The worst problem of the installation or of the tenant's pushes, or null. */
  readonly problem: string | null;
}

/**
 * Describes the health of an installation and of a tenant's pushes. The two need different roles,
 * so a part that the server rejects is left out.
 *
 * @throws {DomainError} if the server is unavailable, or rejects both.
 */
export async function reportStatus(
  server: Server,
): Promise<Report<Status> & { readonly hasOnlyPushProblem: boolean }> {
  const [cluster, arrivals] = await Promise.all([
    fetchCluster(server).catch(rejection),
    fetchArrivals(server, { limit: 100 }).catch(rejection),
  ]);
  if (cluster instanceof Error && arrivals instanceof Error) throw arrivals;
  const known = {
    cluster: cluster instanceof Error ? undefined : cluster,
    arrivals: arrivals instanceof Error ? undefined : arrivals,
  };
  const problem =
    (known.cluster && clusterProblem(known.cluster)) ??
    (known.arrivals && arrivalsProblem(known.arrivals)) ??
    null;
  const { counts, profilesPerMinute } = known.arrivals ?? {};
  const data = { problem, ...known.cluster, profilesPerMinute, counts };
  const processes = cluster instanceof Error ? [missing("the processes", cluster)] : describeCluster(cluster);
  const pushes =
    arrivals instanceof Error ? missing("the tenant’s pushes", arrivals) : summarizeArrivals(arrivals);
  const hasOnlyPushProblem = problem !== null && !(known.cluster && clusterProblem(known.cluster));
  return {
    blocks: hasOnlyPushProblem ? [pushes, ...processes] : [...processes, pushes],
    link: server.link("status"),
    data,
    hasOnlyPushProblem,
  };
}

async function fetchCluster({ api, signal }: Server): Promise<Cluster> {
  const { listProcesses, getMetricHistory, listRejectedPushes } = ClusterService.method;
  const options = { alwaysEmitImplicit: true };
  const [processes, { current }, rejected] = await Promise.all([
    api.call(listProcesses, {}, signal),
    api
      .call(getMetricHistory, {}, signal)
      .then((history) => toJson(getMetricHistory.output, history, options) as Cluster),
    api.call(listRejectedPushes, {}, signal),
  ]);
  return {
    ...(toJson(listProcesses.output, processes, options) as Cluster),
    current,
    rejected: toJson(listRejectedPushes.output, rejected, options) as Cluster["rejected"],
  };
}

/** Lists the processes, the load, and the senders whose credentials were rejected. */
export function describeCluster(cluster: Cluster): Block[] {
  const { processes = [], notes = [], current = {} } = cluster;
  const problem = clusterProblem(cluster);
  const noteOf = (each: (typeof processes)[number]): string => {
    if (!each.problem && each.indexProblem) return each.indexProblem;
    if (!each.problem) return processes.length > 1 ? (each.components?.join(", ") ?? "") : "";
    const first = processes.find((other) => other.problem === each.problem)!;
    return first === each ? each.problem : `the same problem as ${first.name}`;
  };
  const rows = processes.map((each) => ({
    cells: [
      value(each.name ?? ""),
      stateOf(each),
      each.version ?? "",
      each.version ? formatDuration(Number(each.uptimeMs)) : "",
      each.version ? formatBytes(Number(each.memoryBytes)) : "",
      noteOf(each),
    ],
    ...(!isReady(each) && { tone: "more" as const }),
  }));
  const { acceptedProfilesPerSecond = 0, readsPerSecond = 0, waitingSegments = 0, blocks = 0 } = current;
  return [
    {
      ...paragraph(notes.join(" "), problem ? "more" : "less"),
      headline: `${problem ?? "All processes are ready"}.`,
    },
    table("process", ["Process", "State", "Version", ">Up", ">Memory", ""], rows),
    paragraph(describeStorage(cluster)),
    paragraph(
      `Received: ${formatNumber(acceptedProfilesPerSecond)} profiles/s. Queried: ${formatNumber(readsPerSecond)} reads/s. ` +
        (hasLeader(cluster)
          ? `Blocks: ${formatCount(blocks)}, and ${formatCount(waitingSegments)} segments wait for compaction.`
          : "Blocks: unknown without the metastore’s leader."),
    ),
    ...describeRejections(cluster),
  ];
}

function describeRejections({ rejected: { senders = [], nowMs } = {} }: Cluster): Block[] {
  const rows = senders.slice(0, MAX_SENDERS).map((sender) => {
    const { title, remedy, origin } = describeRejectedSender(sender);
    const ago = formatAgo(Number(nowMs) - Number(sender.lastTimeMs));
    return { cells: [formatCount(Number(sender.count)), ago, value(origin), `${title}. ${remedy}`] };
  });
  return rows.length > 0 ? [table("sender", [">Rejected", "Last", "Sender", ""], rows, senders.length)] : [];
}

function rejection(error: unknown): DomainError {
  if (error instanceof DomainError && !isRetryable(error)) return error;
  throw error;
}

function missing(what: string, error: Error): Block {
  return paragraph(`Cannot show ${what}: ${error.message}`, "quiet");
}
