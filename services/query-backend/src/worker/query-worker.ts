/**
 * The entry point of a query worker thread. Each thread has its own caches and can execute several
 * leaves (shares of queries) at once. Cancellations take effect between reads.
 */
import { hash } from "node:crypto";
import { workerData } from "node:worker_threads";
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { assertNever } from "@hearth/errors";
import { blockObjectKey, openThreadBucket } from "@hearth/object-store";
import {
  type InvokeRequest,
  InvokeRequestSchema,
  type InvokeResponse,
  InvokeResponseSchema,
} from "@hearth/proto/hearth/query/v1";
import { KeyedSemaphore, sizeOf, systemClock } from "@hearth/runtime";
import { fairnessKeyOf } from "@hearth/tenancy";
import {
  askForMemory,
  beginWork,
  collectBefore,
  loadTasks,
  reportProgress,
  runPoolTask,
  serveCalls,
  type TaskCall,
  transferring,
} from "@hearth/worker-pool";
import { executeLeaf, type LeafDeps } from "../execute-leaf.ts";
import { KnownFaults } from "../leaf/fetch/known-faults.ts";
import { memoryLimitsOf } from "../leaf/stacks/memory-limits.ts";
import { SharedTables } from "../leaf/stacks/shared-tables.ts";
import { leafRequestFromWire } from "../validate-request.ts";
import { IndexCatalog } from "../symbols/index-catalog.ts";
import { LeafSymbolizer } from "../symbols/leaf-symbolizer.ts";
import { CacheBudget, ThreadCaches } from "./thread-caches.ts";

import type { LeafCall, LeafReply, QueryWorkerSettings, WorkerCall } from "./messages.ts";

import { TimeSlices } from "./time-slices.ts";

/** Encoding copies a response twice, and a response that we cache is encoded twice. */
const RESPONSE_COPIES = 4;

/** Each request takes a connection or a file, so a tenant's leaves in a thread share this many. */
const MAX_TENANT_REQUESTS = 512;

const settings = workerData as QueryWorkerSettings;

const store = openThreadBucket(settings.bucket);
const budget = new CacheBudget(settings.budget);
const limits = memoryLimitsOf(settings.workingBytes);
const caches = new ThreadCaches(budget, settings.threadIndex, new SharedTables(limits));
const deps: Omit<LeafDeps, "slicer" | "openBlock"> = {
  cache: caches.sections,
  faults: new KnownFaults(systemClock),
  tables: caches.tables,
};
const catalog = new IndexCatalog(store, caches.sections, systemClock);
const slices = new TimeSlices({ clock: systemClock });
const requests = new KeyedSemaphore({ perKey: MAX_TENANT_REQUESTS, total: Infinity });
const loadedEntries = new Set<string>();

serveCalls(async (call: WorkerCall, signal) => {
  switch (call.type) {
    case "leaf":
      return handleLeaf(call, signal).finally(() => caches.fit());
    case "task":
      return runTask(call.task, signal);

    case "sweep":
      caches.blocks.unpack(call.blocks);
      return caches.sweep();
    default:
      return assertNever(call);
  }
});

void shrinkCachesOnDemand();

async function runTask(task: TaskCall, signal: AbortSignal): Promise<unknown> {
  const yieldIfDue = (): Promise<void> => slices.yieldIfDue(task.fairnessKey);
  if (!loadedEntries.has(task.entryPath)) {
    loadedEntries.add(task.entryPath);
    // A thread cannot be ended while it loads code, so no leaf may fill the memory meanwhile.
    await slices.pauseFor(() => loadTasks(task.entryPath));
  }
  await yieldIfDue();
  signal.throwIfAborted();
  return runPoolTask(task, { signal, yieldIfDue });
}

async function handleLeaf(
  { request, blocks: packed, isSmall }: LeafCall,
  signal: AbortSignal,
): Promise<unknown> {
  const wire = fromBinary(InvokeRequestSchema, request);
  // Unpack the blocks before the first `await`. The next leaf may arrive while we are waiting, and
  // may expect these blocks to be in the cache already.
  const blocks = caches.blocks.unpack({ ...packed, unknown: wire.blocks });
  const fairnessKey = fairnessKeyOf(wire.tenants);
  const key = responseKeyOf(wire, packed.numbers);
  const known = key && caches.sections.find(key);
  if (known) return replyOf(known as Uint8Array);
  const slicer = { yieldIfDue: () => slices.yieldIfDue(fairnessKey) };
  await slicer.yieldIfDue();
  beginWork(fairnessKey);
  const leaf = leafRequestFromWire({ ...wire, blocks: [] });
  const maxLocations = new Map(wire.symbolizedTenants.map((each) => [each.tenant, each.maxLocations]));
  const deletedMs = new Map(wire.symbolizedTenants.map((each) => [each.tenant, Number(each.deletedMs)]));
  const symbolizer = new LeafSymbolizer(
    { maxLocations, deletedMs, timeoutMs: settings.resolveTimeoutMs },
    catalog,
    systemClock,
  );
  // A small leaf must not stop because a large one beside it has filled the thread.
  const leafDeps = {
    ...deps,
    openBlock: blockOpener(fairnessKey),
    ...(!isSmall && { checkMemory: askForMemory }),

    symbolizer,
    slicer,
  };
  const result = await executeLeaf({ ...leaf, blocks }, leafDeps, signal);
  reportProgress();
  const response = { ...result, warnings: [...symbolizer.warnings], symbolization: symbolizer.usage };
  // The leaf's running sums have just become garbage. For a query over all services, they can take
  // 100 MB.
  if (!isSmall) collectBefore(RESPONSE_COPIES * sizeOf(response));
  if (key) keepResponse(key, response);
  const bytes = toBinary(InvokeResponseSchema, response);
  return transferring(replyOf(bytes), bytes.byteLength === bytes.buffer.byteLength ? [bytes.buffer] : []);
}

function replyOf(response: Uint8Array): LeafReply {
  return { response, sharedStackCount: caches.tables.stackCount };
}

function blockOpener(fairnessKey: string): LeafDeps["openBlock"] {
  return (block) => ({
    async read(offset, length, signal) {
      const fetch = () => store.getRange(blockObjectKey(block), { offset, length }, signal);
      const bytes = await requests.run(fairnessKey, fetch, signal);
      await slices.yieldIfDue(fairnessKey);
      reportProgress(bytes.length);
      return bytes;
    },
  });
}

/**
 * Sorting or searching the list of functions sends the backends the same query again, and the
 * totals by service are most of its cost. Likewise, the queries of a UI page all search for the
 * same eBPF profiles that duplicate those of an SDK or the scraper. So we cache those responses.
 * Returns undefined for all others.
 */
function responseKeyOf(request: InvokeRequest, blockNumbers: Uint32Array): string | undefined {
  const isRepeated = request.queries.every(({ query }) =>
    query.case === "usage" ? query.value.asRecordings : query.case === "tree" && query.value.byService,
  );
  if (!isRepeated) return undefined;
  // The key omits `nowMs`: it only affects unfinished profiles, and a list's values must not change
  // when the user merely sorts it.
  const proration = request.proration && { ...request.proration, nowMs: 0 };
  const rest = toBinary(InvokeRequestSchema, { ...request, blocks: [], ...(proration && { proration }) });
  return `response/${hash("sha256", rest)}/${hash("sha256", blockNumbers)}`;
}

/** A response that depends on debug files or on corruption may be different the next time. */
function keepResponse(key: string, response: InvokeResponse): void {
  const { symbolization, warnings, omissions, unusableRollups, usage } = response;
  if (symbolization || warnings.length + omissions.length + Object.keys(unusableRollups).length > 0) return;
  const value = toBinary(InvokeResponseSchema, { ...response, usage: { ...usage!, fetchedBytes: 0n } });
  // Like the data of a segment, it is dropped after a minute without use.
  caches.sections.set(key, { value, sizeBytes: value.buffer.byteLength, isBulk: true, level: 0 });
}

async function shrinkCachesOnDemand(): Promise<never> {
  for (;;) {
    await budget.whenExceeded();
    caches.fit();
  }
}
