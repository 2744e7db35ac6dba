import type { RequestMetrics } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import { type ConnectionCapacity, OpenConnections } from "./open-connections.ts";
import { UNAUTHENTICATED_KEYS } from "../limits/unauthenticated.ts";

const LOG_INTERVAL_MS = 60_000;
/**
 * The fraction of the process's open file limit that connections may use. The rest is reserved for
 * data files.
 */
const SHARE_OF_OPEN_FILES = 0.5;

const REMEDIES = {
  count: "raise the limit of open files (ulimit -n)",
  memory: "raise -server.max-connection-memory",
} as const;

/**
 * Returns the limit for the connections of all ports of a process. It counts the connections and
 * requests that it closes in a metric, and logs a warning at most once a minute.
 */
export function limitConnections(
  { maxConnections, maxConnectionBytes }: ConnectionCapacity,
  deps: { readonly clock: Clock; readonly logger: Logger; readonly metrics: RequestMetrics },
): OpenConnections {
  const capacity = { maxConnections: limitByOpenFiles(maxConnections), maxConnectionBytes };
  let nextLogMs = -Infinity;
  return new OpenConnections(capacity, ({ fairnessKey, limit }) => {
    deps.metrics.connectionsCut.inc({
      limit,
      authenticated: String(!UNAUTHENTICATED_KEYS.includes(fairnessKey)),
    });
    const nowMs = deps.clock.monotonicMs();
    if (nowMs < nextLogMs) return;
    nextLogMs = nowMs + LOG_INTERVAL_MS;
    deps.logger.warn(
      `too many connections, closing some; find the client that leaves connections or requests open, or ${REMEDIES[limit]}`,
      { fairnessKey, ...capacity },
    );
  });
}

/**
 * Returns `maxConnections`, lowered if necessary to stay well within the process's open file limit.
 */
function limitByOpenFiles(maxConnections: number): number {
  // Without this option, generating the report would resolve host names, which can be slow.
  Object.assign(process.report, { excludeNetwork: true });
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files: { readonly soft: number | "unlimited" } };
  };
  const openFiles = Number(userLimits?.open_files.soft);
  return openFiles > 0
    ? Math.min(maxConnections, Math.floor(openFiles * SHARE_OF_OPEN_FILES))
    : maxConnections;
}
