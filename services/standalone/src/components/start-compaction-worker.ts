import { CompactionWorkerService } from "@hearth/compaction-worker";
import { DebugInfoIndexer, IndexThread } from "@hearth/debug-files";
import type { LimitsSource } from "@hearth/limits";
import { metastoreClients } from "@hearth/rpc/clients";
import { type TaskThreads, Threads } from "@hearth/worker-pool";
import type { ProcessContext } from "../process-context.ts";
import type { Component } from "./component.ts";

/** Beside query threads, a background thread serves only bursts and large jobs, which are rare. */
const THREAD_IDLE_MS = 20_000;

/**
 * Starts the compaction worker. The worker has no RPC endpoints, because it gets its jobs by
 * polling the metastore.
 *
 * @param deps.queryThreads - the threads of this process's query backend, which take small jobs.
 * @param deps.onFatal - called when the worker cannot continue.
 */
export async function startCompactionWorker(
  context: ProcessContext,
  limits: LimitsSource,
  deps: { readonly queryThreads: TaskThreads | undefined; readonly onFatal: (problem: string) => void },
): Promise<Component> {
  const { jobConcurrency, niceness } = context.settings.compactionWorker;
  const threads = context.resources.use(
    new Threads({
      role: "compaction",
      // The extra thread keeps a large debug file from holding up the jobs.
      maxThreads: (jobConcurrency || 1) + 1,
      niceness,
      memory: context.memory,
      ...(deps.queryThreads && { idleTimeoutMs: THREAD_IDLE_MS }),
    }),
  );
  const transport = await context.transportTo("metastore", context.settings.addresses.metastore);
  const { compaction } = metastoreClients(transport);
  const worker = new CompactionWorkerService(context.settings.compactionWorker, {
    ...context.shared,
    objectStore: await context.openObjectStore(),
    bucket: await context.bucketForThreads(),
    jobs: { pollJobs: (request, signal) => compaction.pollJobs(request, { signal }) },
    logger: context.logger.child("compaction-worker"),
    isShared: !context.runsOnly("compaction-worker"),
    threads,
    ...deps,
  });
  context.resources.use(worker);
  await worker.start();
  await startIndexer(context, limits, threads);
  return {};
}

async function startIndexer(
  context: ProcessContext,
  limits: LimitsSource,
  threads: TaskThreads,
): Promise<void> {
  const thread = new IndexThread(await context.bucketForThreads(), threads);
  context.resources.use(thread);
  const indexer = new DebugInfoIndexer(context.settings.indexer, {
    ...context.shared,
    objectStore: await context.openObjectStore(),
    build: thread.build,
    maxFileBytes: (tenant) => limits.limitsFor(tenant).symbolizerMaxSymbolSizeBytes,
    isAlone: context.isSingleProcess,
    logger: context.logger.child("symbolizer"),
  });
  context.resources.use(indexer).start();
  context.debugInfo.onUploaded = () => indexer.wake();
}
