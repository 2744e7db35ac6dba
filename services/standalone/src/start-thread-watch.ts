import { MemoryLimitError, StalledError } from "@hearth/errors";
import { counter, gauge } from "@hearth/telemetry";
import { type RunningThread, type RunningThreads, Watchdog } from "@hearth/worker-pool";

import type { ProcessContext } from "./process-context.ts";

const REASONS = ["stall", "memory", "crash"] as const;

/**
 * Replaces the worker threads that make no progress, and reports every thread that is lost. Pools
 * recover by themselves, so none of this affects readiness.
 */
export function startThreadWatch(
  threads: RunningThreads,
  context: Pick<ProcessContext, "clock" | "logger" | "registry" | "resources" | "settings" | "tasks">,
): void {
  const { clock, registry, settings } = context;
  const logger = context.logger.child("threads");
  const metrics = registry.define({
    losses: counter(
      "threads_lost_total",
      "Worker threads that stalled, were ended for lack of memory, or crashed.",
      ["role", "reason"],
    ),
    stalls: gauge(
      "thread_stall_seconds",
      "The longest time for which a worker thread has had work but made no progress.",
      ["role"],
    ),
  });
  const watchdog = new Watchdog(settings.process.threadStallLimitMs, { clock, threads });
  const roles = new Set<string>();

  async function reportLoss({ role, lost }: RunningThread): Promise<void> {
    roles.add(role);
    // Prometheus's `rate` misses the first loss unless the series already exists.
    for (const reason of REASONS) metrics.losses.inc({ role, reason }, 0);
    const { cause, fairnessKey } = await lost;
    const reason = reasonOf(cause);
    metrics.losses.inc({ role, reason });
    logger[reason === "crash" ? "error" : "warn"]("lost a worker thread", {
      role,
      reason,
      fairnessKey,
      error: cause,
    });
  }

  context.resources.use(threads.follow((thread) => void reportLoss(thread)));
  context.tasks.spawn("watchdog", (stop) => watchdog.watchUntil(stop));
  registry.onScrape(() => {
    const stalledMs = watchdog.stalledMsByRole();
    for (const role of roles) metrics.stalls.set({ role }, (stalledMs.get(role) ?? 0) / 1000);
  });
}

function reasonOf(cause: unknown): (typeof REASONS)[number] {
  if (cause instanceof StalledError) return "stall";
  return cause instanceof MemoryLimitError ? "memory" : "crash";
}
