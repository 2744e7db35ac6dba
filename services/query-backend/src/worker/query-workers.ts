import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { shareBucket, type BucketSource } from "@hearth/object-store";
import {
  InvokeRequestSchema,
  InvokeResponseSchema,
  type InvokeRequest,
  type InvokeResponse,
} from "@hearth/proto/hearth/query/v1";
import type { Logger } from "@hearth/telemetry";
import { StatefulThreads, type ThreadSetup } from "@hearth/worker-pool";
import { BlockSender } from "./block-exchange.ts";
import type { EncodedLeaf, QueryWorkerSettings } from "./messages.ts";

export interface QueryWorkersSettings extends Omit<QueryWorkerSettings, "bucket"> {
  readonly bucket: BucketSource;
  /** At least 1. */
  readonly threads: number;
}

/** Limits the memory for metadata, which takes about one kilobyte per dataset. */
const MAX_KNOWN_DATASETS = 50_000;

/** Runs leaves in worker threads, each of which has its own share of the cache. */
export class QueryWorkers implements AsyncDisposable {
  readonly #threads: StatefulThreads<InvokeRequest, Uint8Array>;

  /** @param logger - logs the death of a thread. */
  constructor(settings: QueryWorkersSettings, logger: Logger) {
    this.#threads = new StatefulThreads({
      entry: new URL("./query-worker.ts", import.meta.url),
      threadCount: settings.threads,
      setUp: () => setUpThread(settings),
      onCrash: (error) => logger.error("a query worker died; the next read starts a new one", { error }),
      messages: {
        closed: "query backend is shutting down",
        died: "the thread that read the profiles has died, possibly out of memory; retry with a shorter time range or fewer series",
      },
    });
  }

  /**
   * Runs a leaf.
   *
   * @param affinity - equal numbers go to the same thread, which then has the blocks in its cache.
   * @throws what the leaf throws, or the signal's reason.
   */
  async invoke(request: InvokeRequest, affinity: number, signal: AbortSignal): Promise<InvokeResponse> {
    return fromBinary(InvokeResponseSchema, await this.#threads.call(request, affinity, signal));
  }

  /** Ends the threads. Leaves that are still running fail as unavailable. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#threads[Symbol.asyncDispose]();
  }
}

function setUpThread({
  bucket,
  cacheBytes,
  readAhead,
  threads,
}: QueryWorkersSettings): ThreadSetup<InvokeRequest> {
  const { handle, transfer } = shareBucket(bucket);
  const workerData: QueryWorkerSettings = {
    bucket: handle,
    cacheBytes: Math.floor(cacheBytes / threads),
    readAhead,
  };
  const sender = new BlockSender(MAX_KNOWN_DATASETS);
  return { workerData, transferList: transfer, encode: (request) => encodeLeaf(request, sender) };
}

/**
 * @throws if the request cannot be encoded. The thread then misses the new metadata, so later
 * requests send all metadata again.
 */
function encodeLeaf(request: InvokeRequest, sender: BlockSender): EncodedLeaf {
  const { unknown, ...blocks } = sender.pack(request.blocks);
  try {
    return { request: toBinary(InvokeRequestSchema, { ...request, blocks: unknown }), blocks };
  } catch (error) {
    sender.reset();
    throw error;
  }
}
