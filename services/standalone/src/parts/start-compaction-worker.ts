import { metastoreClients } from "@hearth/rpc/clients";
import { CompactionWorkerService } from "@hearth/compaction-worker";
import type { ProcessContext } from "../process-context.ts";
import { internalPart, type Part } from "./part.ts";

/**
 * Starts the compaction worker. The worker has no RPC endpoints, because it gets its jobs by
 * polling the metastore.
 *
 * @param onFatal - called when the worker cannot continue.
 */
export async function startCompactionWorker(
  context: ProcessContext,
  onFatal: (problem: string) => void,
): Promise<Part> {
  const transport = await context.transportTo("metastore", context.settings.addresses.metastore);
  const { compaction } = metastoreClients(transport);
  const worker = new CompactionWorkerService(context.settings.compactionWorker, {
    ...context.shared,
    objectStore: await context.openObjectStore(),
    bucket: await context.bucketForThreads(),
    jobs: { pollJobs: (request, signal) => compaction.pollJobs(request, { signal }) },
    logger: context.logger.child("compaction-worker"),
    isShared: !context.runsOnly("compaction-worker"),
    isMemoryShort: () => context.memoryGuard?.isShort ?? false,
    onFatal,
  });
  context.resources.use(worker);
  await worker.start();
  return internalPart();
}
