import { CompactionWorkerService } from "@hearth/compaction-worker";
import { DebugInfoIndexer, IndexThread } from "@hearth/debug-files";
import type { LimitsSource } from "@hearth/limits";
import { metastoreClients } from "@hearth/rpc/clients";
import type { ProcessContext } from "../process-context.ts";
import type { Component } from "./component.ts";

/**
 * Starts the compaction worker. The worker has no RPC endpoints, because it gets its jobs by
 * polling the metastore.
 *
 * @param onFatal - called when the worker cannot continue.
 */
export async function startCompactionWorker(
  context: ProcessContext,
  limits: LimitsSource,
  onFatal: (problem: string) => void,
): Promise<Component> {
  const transport = await context.transportTo("metastore", context.settings.addresses.metastore);
  const { compaction } = metastoreClients(transport);
  const worker = new CompactionWorkerService(context.settings.compactionWorker, {
    ...context.shared,
    objectStore: await context.openObjectStore(),
    bucket: await context.bucketForThreads(),
    jobs: { pollJobs: (request, signal) => compaction.pollJobs(request, { signal }) },
    logger: context.logger.child("compaction-worker"),
    isShared: !context.runsOnly("compaction-worker"),
    onFatal,
  });
  context.resources.use(worker);
  await worker.start();
  await startIndexer(context, limits);
  return {};
}

async function startIndexer(context: ProcessContext, limits: LimitsSource): Promise<void> {
  const thread = new IndexThread(
    await context.bucketForThreads(),
    context.settings.compactionWorker.niceness,
    context.memory,
  );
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
