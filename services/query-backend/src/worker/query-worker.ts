/**
 * The entry point of a query worker thread. Each thread has its own section cache and can execute
 * several leaves at once. Cancellations take effect between reads.
 */
import { workerData } from "node:worker_threads";
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { blockObjectKey, openBucketHandle } from "@hearth/object-store";
import { InvokeRequestSchema, InvokeResponseSchema } from "@hearth/proto/hearth/query/v1";
import { ResponseLimit, systemClock } from "@hearth/runtime";
import { shareOf } from "@hearth/tenancy";
import { serveCalls, transferring } from "@hearth/worker-pool";
import { executeLeaf, type LeafDeps } from "../leaf/execute-leaf.ts";
import { KnownFaults } from "../leaf/known-faults.ts";
import { SectionCache } from "../leaf/section-cache.ts";
import { SharedTables } from "../leaf/shared-tables.ts";
import { leafRequestFromWire, leafResponseToWire } from "../rpc/leaf-codec.ts";
import { BlockReceiver } from "./block-exchange.ts";
import { LeafTurns } from "./leaf-turns.ts";
import type { EncodedLeaf, QueryWorkerSettings } from "./messages.ts";

const settings = workerData as QueryWorkerSettings;

const store = openBucketHandle(settings.bucket);
const deps: Omit<LeafDeps, "turns"> = {
  cache: new SectionCache(settings.cacheBytes / 2),
  faults: new KnownFaults(systemClock),
  tables: new SharedTables(settings.cacheBytes / 4),
  readAhead: settings.readAhead,
  openBlock(block) {
    return {
      read: (offset, length, signal) => store.getRange(blockObjectKey(block), { offset, length }, signal),
    };
  },
};
const leafTurns = new LeafTurns(systemClock);
const known = new BlockReceiver();

serveCalls(async ({ request, blocks: packed }: EncodedLeaf, signal) => {
  const wire = fromBinary(InvokeRequestSchema, request);
  // Unpack the blocks before the first `await`. The next leaf may arrive while we are waiting, and
  // may expect these blocks to be in the cache already.
  const blocks = known.unpack({ ...packed, unknown: wire.blocks });
  const leaf = leafRequestFromWire({ ...wire, blocks: [] });
  const answer = await leafTurns.run(
    shareOf(leaf.tenants),
    (turns) => executeLeaf({ ...leaf, blocks }, { ...deps, turns }, signal),
    signal,
  );
  const limit = new ResponseLimit(Number(wire.maxResponseBytes) || Infinity);
  const response = toBinary(InvokeResponseSchema, leafResponseToWire(answer, limit));
  return transferring(response, response.byteLength === response.buffer.byteLength ? [response.buffer] : []);
});
