import type { EventEmitter } from "node:events";

import type { RequestMetrics } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

const LOG_INTERVAL_MS = 60_000;
/**
 * The fraction of the process's open file limit that connections may use. The rest is reserved for
 * data files.
 */
const SHARE_OF_OPEN_FILES = 0.5;

/**
 * Returns `maxConnections`, lowered if necessary to stay well within the process's open file limit.
 */
export function limitByOpenFiles(maxConnections: number): number {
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

/**
 * Updates a metric whenever the connection limit causes a connection to be closed. Also logs a
 * warning, at most once a minute.
 */
export function reportConnectionLimit(
  server: EventEmitter,
  maxConnections: number,
  deps: { readonly clock: Clock; readonly logger: Logger; readonly metrics: RequestMetrics },
): void {
  let nextLogMs = -Infinity;
  server.on("connectionLimit", (hasRoom: boolean) => {
    deps.metrics.connectionsCut.inc({ state: hasRoom ? "waiting" : "new" });
    const nowMs = deps.clock.monotonicMs();
    if (nowMs < nextLogMs) return;
    nextLogMs = nowMs + LOG_INTERVAL_MS;
    deps.logger.warn(
      "too many connections, closing those that are waiting for their client; find the client that leaves connections open, " +
        "or raise the limit of open files (ulimit -n)",
      { maxConnections },
    );
  });
}
