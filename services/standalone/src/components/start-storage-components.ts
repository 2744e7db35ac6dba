import { statfs } from "node:fs/promises";
import { totalmem } from "node:os";
import { thisBuild } from "@hearth/config";
import { metastoreClients } from "@hearth/rpc/clients";
import { withDiskErrors } from "@hearth/errors";
import {
  expectNoMigration,
  expectReadableBucket,
  expectReadableFiles,
  metastoreReadinessChecks,
  MetastoreService,
  type MetastoreServiceDeps,
} from "@hearth/metastore";
import { QueryBackendService } from "@hearth/query-backend";
import { deadline } from "@hearth/runtime";
import { SegmentWriterService } from "@hearth/segment-writer";
import { openMetastorePages } from "./start-console.ts";
import { readContainerLimits } from "../memory/container-limits.ts";
import type { ProcessContext } from "../process-context.ts";
import type { Component } from "./component.ts";

/**
 * The functions in this file start Hearth's internal components, which clients never call directly.
 * Each function adds its component's RPC services to `context.services`.
 */

/** How long a new metastore node checks the blocks in the bucket before it starts. */
const BUCKET_CHECK_MS = 3_000;

/**
 * Starts the metastore and makes it available to the other components of this process.
 *
 * @param onFatal - called when the metastore can no longer register blocks.
 */
export async function startMetastore(
  context: ProcessContext,
  deps: Pick<
    MetastoreServiceDeps,
    | "blockReaders"
    | "overriddenTenants"
    | "placement"
    | "retentionBytesOf"
    | "retentionMsOf"
    | "takesOverBucket"
    | "downsamplingAgesMsOf"
  >,
  onFatal: (problem: string, cause?: unknown) => void,
): Promise<Component> {
  const { raftDir } = context.settings.metastore;
  // Only a maintenance command takes over the bucket, and the migration is one of them.
  if (!deps.takesOverBucket) await withDiskErrors(raftDir, () => expectNoMigration(raftDir));
  await expectReadableData(context);
  const metastore = new MetastoreService(context.settings.metastore, {
    ...context.shared,
    requestMetrics: context.requestMetrics,
    peerTls: await context.openMutualTls("raft"),
    internalToken: context.internalToken,
    connections: context.connections,
    memoryBytes:
      context.settings.process.memoryLimitBytes || Math.min(readContainerLimits().memoryBytes, totalmem()),
    ...deps,
    freeBytes: () => freeBucketBytes(context),
    objectStore: await context.openObjectStore(),
    build: thisBuild,
    logger: context.logger.child("metastore"),
    onFatal,
  });
  context.resources.use(metastore);
  await withDiskErrors(raftDir, () => metastore.start());
  context.addMetastore(metastore);
  return {
    checks: metastoreReadinessChecks(metastore),
    operatorRoutes: await openMetastorePages(context),
  };
}

async function freeBucketBytes({ settings: { storage } }: ProcessContext): Promise<number | undefined> {
  if (storage.backend !== "filesystem") return undefined;
  // The readiness checks report a folder that cannot be reached.
  const disk = await statfs(storage.filesystemDir).catch(() => undefined);
  return disk && disk.bavail * disk.bsize;
}

/** Rejects the data of another version before anything is changed. */
async function expectReadableData(context: ProcessContext): Promise<void> {
  const { raftDir } = context.settings.metastore;
  // This comes first, because even opening the bucket removes unfinished uploads. If this version
  // can read the metastore's files, it can also read the blocks that they list.
  if ((await withDiskErrors(raftDir, () => expectReadableFiles(raftDir))) !== undefined) return;
  const objectStore = await context.openObjectStore();
  using limit = deadline(BUCKET_CHECK_MS, context.clock);
  await expectReadableBucket({ ...context.shared, objectStore }, limit.signal);
}

export async function startSegmentWriter(context: ProcessContext): Promise<SegmentWriterService> {
  const objectStore = await context.openObjectStore();
  const transport = await context.transportTo("metastore", context.settings.addresses.metastore);
  const { index } = metastoreClients(transport);
  const writer = new SegmentWriterService(context.settings.segmentWriter, {
    ...context.shared,
    threads: context.ingestThreads(),
    objectStore,
    index: { addBlocks: (request, signal) => index.addBlocks(request, { signal }) },
    logger: context.logger.child("segment-writer"),
  });
  context.resources.use(writer);
  await writer.start();
  context.services.push(...writer.services);
  return writer;
}

export async function startQueryBackend(context: ProcessContext): Promise<QueryBackendService> {
  const backend = new QueryBackendService(context.settings.queryBackend, {
    ...context.shared,
    bucket: await context.bucketForThreads(),
    logger: context.logger.child("query-backend"),
  });
  context.resources.use(backend);
  context.services.push(...backend.services);
  return backend;
}
