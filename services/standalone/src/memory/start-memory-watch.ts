import { counter, gauge } from "@hearth/telemetry";
import {
  collectWhenIdle,
  MemoryGuard,
  processMemory,
  type RunningThreads,
  shareMemoryLimit,
  sizeThreadHeaps,
} from "@hearth/worker-pool";
import type { ProcessContext } from "../process-context.ts";
import type { Budget } from "./budget.ts";

/**
 * Reports the budget, and keeps the process within it. Call this before any thread starts.
 *
 * @returns the guard, or undefined if memory has no limit.
 */
export function startMemoryWatch(
  budget: Budget,
  threads: RunningThreads,
  context: Pick<ProcessContext, "clock" | "logger" | "registry" | "tasks">,
): MemoryGuard | undefined {
  const { clock, tasks } = context;
  const logger = context.logger.child("memory");
  const metrics = context.registry.define({
    limit: gauge("memory_limit_bytes", "The memory that the process may use, or 0 without a limit."),
    sizes: gauge("memory_budget_bytes", "The value of a setting that limits memory.", ["setting"]),
    threads: gauge("thread_budget", "The value of a setting that limits threads.", ["setting"]),
    actions: counter(
      "memory_guard_actions_total",
      "How often memory was so short that threads had to shed their caches, or one was ended.",
      ["action"],
    ),
  });
  const limitBytes = Number.isFinite(budget.memoryBytes) ? budget.memoryBytes : 0;
  metrics.limit.set(limitBytes);
  for (const [setting, size] of budget.sizes)
    metrics.sizes.set({ setting }, setting.endsWith("-mb") ? size * 2 ** 20 : size);
  for (const [setting, count] of budget.threads) metrics.threads.set({ setting }, count);
  const values = Object.fromEntries([...budget.sizes, ...budget.threads]);
  logger.info("budget", { limitBytes, cpus: budget.cpus, ...values });

  sizeThreadHeaps(budget.threadHeap);
  shareMemoryLimit(budget.memoryBytes);
  tasks.spawn("idle collection", (stop) => collectWhenIdle(clock, stop));
  if (limitBytes === 0) return undefined;
  const guard = new MemoryGuard(limitBytes, {
    clock,
    memory: processMemory,
    threads,
    onAction: (action) => metrics.actions.inc({ action }),
  });
  tasks.spawn("memory guard", (stop) => guard.watchUntil(stop));
  return guard;
}
