import { Worker } from "node:worker_threads";
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { UnavailableError } from "@hearth/errors";
import { shareBucket, type BucketSource } from "@hearth/object-store";
import {
  InvokeRequestSchema,
  InvokeResponseSchema,
  type InvokeRequest,
  type InvokeResponse,
} from "@hearth/proto/hearth/query/v1";
import type { Logger } from "@hearth/telemetry";
import { decodeFailure, encodeFailure } from "@hearth/worker-pool";
import { BlockSender } from "./block-exchange.ts";
import type { FromWorker, QueryWorkerSettings, ToWorker } from "./messages.ts";

export interface QueryWorkersSettings extends Omit<QueryWorkerSettings, "bucket"> {
  readonly bucket: BucketSource;
  /** At least 1. */
  readonly threads: number;
}

/**
 * Runs leaves in worker threads. A thread starts when it gets its first leaf. If it dies, the next
 * leaf starts a new one.
 *
 * These threads do not come from `@hearth/worker-pool`, whose threads run one task at a time, end
 * when idle, and cancel a task by ending its thread. A query thread runs many leaves concurrently
 * while they wait for reads, keeps its cache between them, and cancels a single leaf.
 */
export class QueryWorkers implements AsyncDisposable {
  readonly #threads: QueryThread[];

  /** @param logger - logs the death of a thread. */
  constructor(settings: QueryWorkersSettings, logger: Logger) {
    const own = { ...settings, cacheBytes: Math.floor(settings.cacheBytes / settings.threads) };
    this.#threads = Array.from({ length: settings.threads }, () => new QueryThread(own, logger));
  }

  /**
   * Runs a leaf.
   *
   * @param affinity - equal numbers go to the same thread, which then has the blocks in its cache.
   * @throws what the leaf throws, or the signal's reason.
   */
  invoke(request: InvokeRequest, affinity: number, signal: AbortSignal): Promise<InvokeResponse> {
    return this.#threads[affinity % this.#threads.length]!.invoke(request, signal);
  }

  /** Ends the threads. Leaves that are still running fail as unavailable. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close()));
  }
}

/** Limits the memory for metadata, which takes about one kilobyte per dataset. */
const MAX_KNOWN_DATASETS = 50_000;

class QueryThread {
  readonly #settings: QueryWorkersSettings;
  readonly #logger: Logger;
  readonly #waiting = new Map<number, PromiseWithResolvers<Uint8Array>>();
  readonly #blocks = new BlockSender(MAX_KNOWN_DATASETS);
  #worker: Worker | undefined;
  #nextId = 0;
  #isClosed = false;

  constructor(settings: QueryWorkersSettings, logger: Logger) {
    this.#settings = settings;
    this.#logger = logger;
  }

  async invoke(request: InvokeRequest, signal: AbortSignal): Promise<InvokeResponse> {
    if (signal.aborted) throw signal.reason;
    if (this.#isClosed) throw new UnavailableError("query backend is shutting down");
    this.#worker ??= this.#start();
    const id = this.#nextId++;
    const answer = Promise.withResolvers<Uint8Array>();
    this.#waiting.set(id, answer);
    const cancel = (): void => {
      this.#post({ type: "cancel", id, reason: encodeFailure(signal.reason) });
      answer.reject(signal.reason as Error);
    };
    signal.addEventListener("abort", cancel, { once: true });
    try {
      this.#post(this.#messageOf(id, request));
      return fromBinary(InvokeResponseSchema, await answer.promise);
    } finally {
      signal.removeEventListener("abort", cancel);
      this.#waiting.delete(id);
    }
  }

  /**
   * @throws if the request cannot be encoded. The thread then misses the new metadata, so later
   * requests send all metadata again.
   */
  #messageOf(id: number, request: InvokeRequest): ToWorker {
    const { unknown, ...blocks } = this.#blocks.pack(request.blocks);
    try {
      const encoded = toBinary(InvokeRequestSchema, { ...request, blocks: unknown });
      return { type: "invoke", id, request: encoded, blocks };
    } catch (error) {
      this.#blocks.reset();
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const worker = this.#worker;
    if (!worker) return;
    const exited = new Promise((resolve) => worker.once("exit", resolve));
    this.#post({ type: "close" });
    await exited;
  }

  #post(message: ToWorker): void {
    this.#worker?.postMessage(message);
  }

  #start(): Worker {
    const { handle, transfer } = shareBucket(this.#settings.bucket);
    const workerData: QueryWorkerSettings = { ...this.#settings, bucket: handle };
    const worker = new Worker(new URL("./query-worker.ts", import.meta.url), {
      workerData,
      transferList: transfer,
    });
    worker.on("message", (message: FromWorker) => this.#settle(message));
    worker.on("error", (error) => {
      this.#logger.error("a query worker died; the next read starts a new one", { error });
      this.#failAll(error);
    });
    worker.once("exit", () => {
      if (this.#worker === worker) {
        this.#worker = undefined;
        this.#blocks.reset();
      }
      this.#failAll(new Error("query worker exited"));
    });
    return worker;
  }

  #settle(message: FromWorker): void {
    const waiting = this.#waiting.get(message.id);
    if (message.type === "answer") waiting?.resolve(message.response);
    else waiting?.reject(decodeFailure(message.failure));
  }

  #failAll(cause: unknown): void {
    for (const { reject } of this.#waiting.values())
      reject(
        new UnavailableError(
          "the thread that read the profiles has died, possibly out of memory; retry with a shorter time range or fewer series",
          { cause },
        ),
      );
  }
}
