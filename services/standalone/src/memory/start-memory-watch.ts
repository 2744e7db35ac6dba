import { totalmem } from "node:os";
import { counter, gauge, histogram } from "@hearth/telemetry";
import {
  collectWhenGrown,
  loadTrim,
  MemoryLimiter,
  MemoryPool,
  processMemory,
  SMALL_TASK_BYTES,
  splitUsage,
  type RunningThreads,
  shareMemoryLimit,
  sizeThreadHeaps,
  trimUntil,
} from "@hearth/worker-pool";
import type { ProcessContext } from "../process-context.ts";
import type { Budget } from "./budget.ts";

const SIZE_BUCKETS = [1, 8, 16, 32, 64, 128, 256, 512].map((mib) => mib * 2 ** 20);
const RATIO_BUCKETS = [0.1, 0.2, 0.33, 0.5, 0.75, 1, 1.5, 2];

/**
 * Reports the memory budget, and keeps the process within it. Call this before any thread starts.
 *
 * @returns the pool from which tasks reserve memory. Without a limit, it has all of the machine's.
 */
export function startMemoryWatch(
  budget: Budget,
  threads: RunningThreads,
  context: Pick<ProcessContext, "clock" | "logger" | "registry" | "tasks">,
): MemoryPool {
  const { clock, tasks } = context;
  const logger = context.logger.child("memory");
  const metrics = context.registry.define({
    limit: gauge("memory_limit_bytes", "The memory that the process may use, or 0 without a limit."),
    sizes: gauge("memory_budget_bytes", "The value of a setting that limits memory.", ["setting"]),
    threads: gauge("thread_budget", "The value of a setting that limits threads.", ["setting"]),
    actions: counter(
      "memory_limiter_actions_total",
      "How often memory was so short that threads had to collect their garbage, or one was ended.",
      ["action"],
    ),
    portions: gauge("memory_pool_bytes", "A portion of the memory limit. The portions add up to the limit.", [
      "portion",
    ]),
    waiting: gauge("memory_waiting_tasks", "Tasks that are waiting for memory."),
    predicted: histogram(
      "task_predicted_memory_bytes",
      "The predicted memory of tasks that had their thread to themselves.",
      SIZE_BUCKETS,
      ["kind"],
    ),
    peak: histogram("task_peak_memory_bytes", "The measured peak of the same tasks.", SIZE_BUCKETS, ["kind"]),
    ratio: histogram(
      "task_memory_ratio",
      "The peak of such a task divided by its prediction, if either is above 8 MiB.",
      RATIO_BUCKETS,
      ["kind"],
    ),
  });
  const limitBytes = Number.isFinite(budget.memoryBytes) ? budget.memoryBytes : 0;
  metrics.limit.set(limitBytes);
  for (const [setting, size] of budget.sizes)
    metrics.sizes.set({ setting }, setting.endsWith("-mb") ? size * 2 ** 20 : size);
  for (const [setting, count] of budget.threads) metrics.threads.set({ setting }, count);
  const values = Object.fromEntries([...budget.sizes, ...budget.threads]);
  logger.debug("budget", { limitBytes, cpus: budget.cpus, ...values });
  if (budget.portions.work < 0)
    logger.warn(
      "the buffers may need more memory than the limit allows; lower their settings or raise -memory-limit",
      { ...budget.portions },
    );

  sizeThreadHeaps(budget.threadHeap);

  tasks.spawn("garbage collection", (stop) => collectWhenGrown(clock, stop));
  const settings = { ...budget.work, limitBytes: limitBytes || totalmem() };
  const trimming = { clock, usedBytes: processMemory.usedBytes, loadTrim };
  tasks.spawn("trimming", (stop) => trimUntil(settings.limitBytes, trimming, stop));
  const tellThreads = shareMemoryLimit(settings.limitBytes);
  const memoryPool: MemoryPool = new MemoryPool(settings, {
    clock,
    measure() {
      const use = splitUsage(processMemory.usedBytes(), threads.all);
      // Report what is reserved but not in use yet, less what the query cache can free for it.
      tellThreads(memoryPool.promisedBytes - use.taskBytes - use.cacheBytes);
      return use;
    },
    onPeak({ kind, bytes }, peakBytes) {
      metrics.predicted.observe({ kind }, bytes);
      metrics.peak.observe({ kind }, peakBytes);
      if (Math.max(bytes, peakBytes) > SMALL_TASK_BYTES)
        metrics.ratio.observe({ kind }, peakBytes / Math.max(1, bytes));
    },
  });
  context.registry.onScrape(() => {
    for (const [portion, bytes] of Object.entries(memoryPool.portions))
      metrics.portions.set({ portion }, bytes);
    metrics.waiting.set(memoryPool.waitingCount);
  });
  const limiter = new MemoryLimiter(settings.limitBytes, {
    clock,
    memoryPool,
    // Without a limit, speed matters more than a few megabytes of buffers.
    memory: limitBytes > 0 ? processMemory : { ...processMemory, collectYoung() {} },
    threads,
    onAction: (action) => metrics.actions.inc({ action }),
  });
  tasks.spawn("memory limiter", (stop) => limiter.watchUntil(stop));
  return memoryPool;
}
