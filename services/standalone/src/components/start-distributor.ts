import { createClient } from "@connectrpc/connect";
import { DebugInfoReceiver } from "@hearth/debug-files";
import {
  DistributorService,
  followRulesUntil,
  PlacementRouter,
  type KnownWriter,
  type RulePollingDeps,
} from "@hearth/distributor";
import type { LimitsSource } from "@hearth/limits";
import { PlacementService } from "@hearth/proto/hearth/metastore/v1";
import { SegmentWriterService } from "@hearth/proto/hearth/segmentwriter/v1";
import {
  metastoreClients,
  segmentWriterClient,
  segmentWriterMembers,
  type SegmentWriterMember,
  type ServicePool,
} from "@hearth/rpc/clients";
import { releaseBytes, TaskGroup } from "@hearth/runtime";
import { componentCheck } from "@hearth/server";
import { UploadedTotals } from "@hearth/tenant-store";
import type { ProcessContext } from "../process-context.ts";
import type { Component } from "./component.ts";

/** While the metastore hangs, a distributor must still get to adapt to its own load. */
const POLL_TIMEOUT_MS = 3_000;
const SEGMENT_WRITER = {
  name: "segment writer",
  service: SegmentWriterService,
  flag: "-segment-writer.address",
};

/**
 * Starts the distributor. Profiles are sent to this process's own segment writer if there is one,
 * and otherwise to the segment writers at `-segment-writer.address`.
 */
export async function startDistributor(
  context: ProcessContext,
  limits: LimitsSource,
  writer: { untilFlushMs(): number } | undefined,
): Promise<Component> {
  const address = context.settings.addresses.segmentWriter;
  const pool = writer ? undefined : await context.openPool(address);
  const knownWriters = pool ? remoteWriters(pool) : ownWriter(context);
  const router = new PlacementRouter(knownWriters, { limits });
  if (pool) await followRules(context, router, pool);
  const debugInfo = new DebugInfoReceiver(context.settings.debugInfo, {
    ...context.shared,
    limits,
    store: context.debugInfo,
    logger: context.logger.child("debug-info"),
  });
  context.resources.use(debugInfo);
  const { tenants } = metastoreClients(
    await context.transportTo("metastore", context.settings.addresses.metastore),
  );
  const distributor = new DistributorService(context.settings.distributor, {
    ...context.shared,
    threads: context.ingestThreads(),
    limits,
    router,
    untilFlushMs: writer && (() => writer.untilFlushMs()),
    uploadedTotals: new UploadedTotals({
      openBucket: () => context.openObjectStore(),
      deletions: context.tenantDeletions,
    }),
    fetchIndexUsage: (request, signal) => tenants.getIndexUsage(request, { signal }),
    onBinaries: (tenant, buildIds) => debugInfo.noteBinaries(tenant, buildIds),
    logger: context.logger.child("distributor"),
  });
  context.resources.use(distributor);
  context.services.push(distributor.arrivals.serve(context.tenantDeletions));
  return {
    publicServices: [...distributor.services, ...debugInfo.services],
    routes: [(app) => distributor.registerRoutes(app), (app) => debugInfo.registerRoutes(app)],
    observer: distributor.arrivals.observer,
    checks: pool ? [componentCheck(pool, { ...SEGMENT_WRITER, address })] : [],
  };
}

/** Keeps polling the metastore's leader for the placement rules, by which `router` picks shards. */
async function followRules(
  context: ProcessContext,
  router: PlacementRouter,
  writers: ServicePool,
): Promise<void> {
  const { addresses, distributor, storage } = context.settings;
  const leader = createClient(PlacementService, await context.transportTo("metastore", addresses.metastore));
  const poll: RulePollingDeps["poll"] = (current, signal) =>
    leader.pollRules(
      { ...current, schedule: [...current.schedule], writerCount: writers.members.length },
      { signal, timeoutMs: POLL_TIMEOUT_MS },
    );
  const logger = context.logger.child("distributor");
  // Closing a connection waits for its in-flight calls, so polling must stop first. We use a
  // separate task group because `context.tasks` is only stopped after the connections have closed.
  const tasks = new TaskGroup((name, error) => logger.error("task failed", { name, error }));
  context.resources.defer(() => tasks.stop());
  const deps = { ...context.shared, router, poll, logger, savesUploads: storage.backend !== "filesystem" };
  tasks.spawn("placement rules", (stop) => followRulesUntil(deps, distributor.placementIntervalMs, stop));
}

function ownWriter(context: ProcessContext): () => readonly KnownWriter[] {
  const client = segmentWriterClient(context.inProcess());
  const writers = [
    {
      id: "segment-writer-0",
      address: "in process",
      client: { push: (request, signal) => client.push(request, { signal }) },
    },
  ] satisfies KnownWriter[];
  return () => writers;
}

/**
 * Returns a function that lists the segment writers in the pool. The function keeps returning the
 * same array instance until the pool's membership changes.
 */
function remoteWriters(pool: ServicePool): () => readonly KnownWriter[] {
  let members: unknown;
  let writers: readonly KnownWriter[] = [];
  return () => {
    if (members !== pool.members) {
      members = pool.members;
      writers = segmentWriterMembers(pool).map(toWriter);
    }
    return writers;
  };
}

function toWriter({ client, ...writer }: SegmentWriterMember): KnownWriter {
  const push: KnownWriter["client"]["push"] = async (request, signal) => {
    const response = await client.push(request, { signal });
    for (const { columns } of request.batches ?? []) if (columns) releaseBytes(columns);
    return response;
  };
  return { ...writer, client: { push } };
}
