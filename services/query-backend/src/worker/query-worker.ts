/**
 * The entry point of a query worker thread. Each thread has its own caches and can execute several
 * leaves at once. Cancellations take effect between reads.
 */
import { hash } from "node:crypto";
import { workerData } from "node:worker_threads";
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { assertNever } from "@hearth/errors";
import { blockObjectKey, openBucketHandle } from "@hearth/object-store";
import {
  type InvokeRequest,
  InvokeRequestSchema,
  type InvokeResponse,
  InvokeResponseSchema,
} from "@hearth/proto/hearth/query/v1";
import { OwnerSemaphore, ResponseLimit, systemClock } from "@hearth/runtime";
import { shareOf } from "@hearth/tenancy";
import {
  bufferCollector,
  loaderOf,
  onMemoryShort,
  reportProgress,
  runPoolTask,
  serveCalls,
  transferring,
} from "@hearth/worker-pool";
import { executeLeaf, type LeafDeps } from "../execute-leaf.ts";
import { KnownFaults } from "../leaf/fetch/known-faults.ts";
import { memoryLimitsOf } from "../leaf/stacks/memory-limits.ts";
import { SectionCache } from "../leaf/fetch/section-cache.ts";
import { SharedTables } from "../leaf/stacks/shared-tables.ts";
import { leafRequestFromWire, leafResponseToWire } from "../rpc/leaf-codec.ts";
import { IndexCatalog } from "../symbols/index-catalog.ts";
import { LeafNamer } from "../symbols/leaf-namer.ts";
import { sampleBlocks } from "./sample-blocks.ts";
import { CacheBudget } from "./cache-budget.ts";
import { LeafTurns } from "./leaf-turns.ts";
import type { LeafCall, QueryWorkerSettings, WorkerCall } from "./messages.ts";
import { readsStacks } from "./split-leaf.ts";
import { ThreadCaches } from "./thread-caches.ts";

const settings = workerData as QueryWorkerSettings;

const store = openBucketHandle(settings.bucket);
const budget = new CacheBudget(settings.budget);
const limits = memoryLimitsOf(settings.workingBytes);
const caches = new ThreadCaches(budget, settings.slot, new SharedTables(limits));
const deps: Omit<LeafDeps, "turns"> = {
  cache: caches.sections,
  faults: new KnownFaults(systemClock),
  tables: caches.tables,
  readAhead: settings.readAhead,
  collectGarbage: bufferCollector(settings.workingBytes),
  openBlock(block) {
    return {
      read: (offset, length, signal) => store.getRange(blockObjectKey(block), { offset, length }, signal),
    };
  },
};
const catalog = new IndexCatalog(store, caches.sections, systemClock);
const leafTurns = new LeafTurns(systemClock);
/**
 * A leaf with many stacks can fill the working memory, so it waits for the one before it. A second
 * tenant may run too, since tenants take turns only between datasets, when a leaf holds little.
 */
const largeLeaves = new OwnerSemaphore({ perOwner: 1, total: 2 });

serveCalls(async (call: WorkerCall, signal) => {
  switch (call.type) {
    case "leaf":
      return answerLeaf(call, signal).finally(() => caches.fit());
    case "task":
      return leafTurns.runTask(call.task.owner, () => runPoolTask(call.task), signal, loaderOf(call.task));
    case "sample":
      return sampleBlocks();
    case "sweep":
      caches.blocks.unpack(call.blocks);
      return caches.sweep();
    default:
      return assertNever(call);
  }
});
onMemoryShort(() => caches.shed());
void makeRoomForOthers();

async function answerLeaf(
  { request, blocks: packed, objects }: LeafCall,
  signal: AbortSignal,
): Promise<unknown> {
  const wire = fromBinary(InvokeRequestSchema, request);
  // Unpack the blocks before the first `await`. The next leaf may arrive while we are waiting, and
  // may expect these blocks to be in the cache already.
  const blocks = caches.blocks.unpack({ ...packed, unknown: wire.blocks });
  const owner = shareOf(wire.tenants);
  const key = responseKeyOf(wire, packed.numbers);
  const known = key && caches.sections.find(key);
  if (known) return known;
  // All else happens during the owner's turn, so that the right owner is blamed if it stalls.
  const execute = async (turns: LeafDeps["turns"]): Promise<Uint8Array> => {
    const leaf = leafRequestFromWire({ ...wire, blocks: [] });
    const maxLocations = new Map(wire.symbolizedTenants.map((each) => [each.tenant, each.maxLocations]));
    const deletedMs = new Map(wire.symbolizedTenants.map((each) => [each.tenant, Number(each.deletedMs)]));
    const namer = new LeafNamer(
      { maxLocations, deletedMs, timeoutMs: settings.resolveTimeoutMs },
      catalog,
      systemClock,
    );
    const leafDeps = { ...deps, ...(objects && inMemory(objects)), namer, turns };
    const answer = await executeLeaf({ ...leaf, blocks }, leafDeps, signal);
    reportProgress();
    const response = {
      ...leafResponseToWire(answer, new ResponseLimit(Number(wire.maxResponseBytes) || Infinity)),
      warnings: [...namer.warnings],
      naming: namer.usage,
    };
    if (key) keepResponse(key, response);
    return toBinary(InvokeResponseSchema, response);
  };
  const run = () => leafTurns.run(owner, execute, signal);
  const stackCount = blocks
    .flatMap(({ datasets }) => datasets)
    .reduce((sum, each) => sum + each.stacktraceCount, 0);
  const isLarge = stackCount > limits.smallStacks && wire.queries.some(readsStacks);
  const response = await (isLarge ? largeLeaves.run(owner, run, signal) : run());
  return transferring(response, response.byteLength === response.buffer.byteLength ? [response.buffer] : []);
}

/**
 * Sorting or searching the list of functions asks the backends the same again, and the totals by
 * service are most of its cost. So we cache those responses. Returns undefined for all others.
 */
function responseKeyOf(request: InvokeRequest, blockNumbers: Uint32Array): string | undefined {
  if (!request.queries.every(({ query }) => query.case === "tree" && query.value.byService)) return undefined;
  const rest = toBinary(InvokeRequestSchema, { ...request, blocks: [] });
  return `response/${hash("sha256", rest)}/${hash("sha256", blockNumbers)}`;
}

/** A response that depends on debug files or on damage may be different the next time. */
function keepResponse(key: string, response: InvokeResponse): void {
  const { naming, warnings, omissions, unusableRollups, usage } = response;
  if (naming || warnings.length + omissions.length + Object.keys(unusableRollups).length > 0) return;
  const value = toBinary(InvokeResponseSchema, { ...response, usage: { ...usage!, fetchedBytes: 0n } });
  // Like the parts of a segment, it is dropped after a minute without use.
  caches.sections.set(key, { value, sizeBytes: value.buffer.byteLength, isBulk: true, level: 0 });
}

function inMemory(
  objects: ReadonlyMap<string, Uint8Array>,
): Pick<LeafDeps, "cache" | "tables" | "openBlock"> {
  return {
    cache: new SectionCache(Number.MAX_SAFE_INTEGER),
    tables: new SharedTables(),
    openBlock: ({ id }) => ({
      read: async (offset, length) => objects.get(id)!.slice(offset, offset + length),
    }),
  };
}

async function makeRoomForOthers(): Promise<never> {
  for (;;) {
    await budget.whenExceeded();
    caches.fit();
  }
}
