import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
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
  /** The number of worker threads. Must be at least 1. */
  readonly threads: number;
}

/** The budget of a worker thread's metadata cache. It holds about 50,000 datasets. */
const METADATA_CACHE_BYTES = 80 * 2 ** 20;

/**
 * Executes the leaves of query plans on worker threads. Each thread has its own share of the cache.
 */
export class QueryWorkers implements AsyncDisposable {
  readonly #threads: StatefulThreads<InvokeRequest, Uint8Array>;

  /** Creates the thread pool. If a worker thread crashes, the error is written to `logger`. */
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
   * Executes a leaf on a worker thread.
   *
   * @param affinity - a routing key. Requests with the same key go to the same thread, so that they
   *   benefit from its cache.
   * @throws the leaf's error, or the abort reason if `signal` is aborted.
   */
  async invoke(request: InvokeRequest, affinity: number, signal: AbortSignal): Promise<InvokeResponse> {
    return fromBinary(InvokeResponseSchema, await this.#threads.call(request, affinity, signal));
  }

  /** Starts the first thread by giving it a leaf without blocks. */
  async startThread(): Promise<void> {
    const request = create(InvokeRequestSchema, {
      tenants: ["anonymous"],
      queries: [{ query: { case: "tree", value: {} } }],
    });
    await this.invoke(request, 0, new AbortController().signal);
  }

  /**
   * Terminates the worker threads. Any leaves that are still running fail with an `Unavailable`
   * error.
   */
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
  const sender = new BlockSender(METADATA_CACHE_BYTES);
  return { workerData, transferList: transfer, encode: (request) => encodeLeaf(request, sender) };
}

/**
 * Encodes a request for a worker thread, leaving out block metadata that the thread already has.
 *
 * @throws if the request cannot be encoded. In that case we also reset `sender`, which would
 *   otherwise assume that the thread had received this request's metadata.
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
