import type { Logger } from "@hearth/telemetry";
import type { VerdictReport, LogObserver } from "@hearth/raft-node";
import type { MetastoreMetrics } from "./metrics.ts";
import type { RaftMetrics } from "./raft-metrics.ts";

export interface GroupObserverDeps {
  readonly metrics: MetastoreMetrics;
  readonly raftMetrics: RaftMetrics;
  readonly logger: Logger;
  /**
   * Whether this node has peers. If it runs alone, role and leader changes are logged only at debug
   * level.
   */
  readonly hasPeers: boolean;
  /** Returns the name of the most recently applied command, for use as a metric label. */
  readonly lastCommand: () => string;
  /** Called when the process must restart because a write failed. */
  readonly onFailed: (problem: string, cause: unknown) => void;
}

/**
 * Returns an observer that turns events from this node's replicated log into metrics and log
 * messages.
 */
export function observeLog(deps: GroupObserverDeps): LogObserver {
  const { metrics, raftMetrics, logger, hasPeers, lastCommand, onFailed } = deps;
  const statusLevel = hasPeers ? "info" : "debug";
  return {
    onProblem(role, problem, cause) {
      logger.error("metastore has stopped working", { role, problem, error: cause });
      raftMetrics.noteProblem(role);
      if (role === "failed") onFailed(problem, cause);
    },
    onWrite({ entryCount, elapsedMs }) {
      metrics.logStoreWriteSeconds.observe(elapsedMs / 1000);
      metrics.batchEntries.observe(entryCount);
      raftMetrics.noteWritten(elapsedMs);
    },
    onApply({ elapsedMs, sizeBytes }) {
      const command = lastCommand();
      metrics.fsmApplySeconds.observe({ command }, elapsedMs / 1000);
      metrics.fsmApplyBytes.observe({ command }, sizeBytes);
    },
    onSnapshot({ sizeBytes, elapsedMs }) {
      metrics.persistSnapshotSeconds.observe(elapsedMs / 1000);
      metrics.persistSnapshotBytes.set(sizeBytes);
    },
    onStatus({ role, term, leader }) {
      logger[statusLevel]("metastore role or leader changed", { role, term, leader: leader ?? "none" });
      raftMetrics.noteStatus({ role, term, leader });
    },
    onAlarm(alarm) {
      logger.error("a metastore node lost entries that it had acknowledged", { alarm });
      raftMetrics.noteAlarm(alarm);
    },
  };
}

/**
 * Updates the metrics after the nodes' states have been compared, and logs an error if the states
 * differ.
 */
export function reportVerdict(
  { index, verdict, digests }: VerdictReport,
  { raftMetrics, logger }: Pick<GroupObserverDeps, "raftMetrics" | "logger">,
): void {
  raftMetrics.noteVerdict(verdict.type);
  const facts = { index, digests: [...digests].map(([node, digest]) => `${node}=${digest}`).join(",") };
  if (verdict.type === "diverged") {
    const nodes = verdict.nodes.join(",");
    logger.error("the state of some metastore nodes differs from that of the majority", { ...facts, nodes });
  } else if (verdict.type === "undecided") {
    logger.error("the states of the metastore nodes differ, and no majority agrees", facts);
  }
}
