/**
 * Lets worker threads read from the bucket. If the bucket is a local directory, each thread reads
 * it directly. Reads from a remote bucket go through the main thread, so that all threads share the
 * same client library, credentials, connections and retry budget. The bytes are then transferred to
 * the worker thread without copying.
 */
import { MessageChannel, type MessagePort } from "node:worker_threads";
import { invariant } from "@hearth/errors";
import { systemClock, systemRandom, throwIfAborted, TimeSlicer, untilAborted } from "@hearth/runtime";
import { decodeFailure, encodeFailure, type Failure, reportProgress } from "@hearth/worker-pool";

import { FilesystemObjectStore } from "./filesystem/filesystem-object-store.ts";
import type { ByteRange, ListEntry, ListOptions, ObjectStore } from "./object-store.ts";

/** The operations that only read. */
export type BucketReader = Pick<ObjectStore, "get" | "getRange" | "list">;

/**
 * The bucket that the main thread shares with worker threads: either a local directory that the
 * workers read directly, or a store that the main thread reads for them.
 */
export type BucketSource = { readonly dir: string } | { readonly store: BucketReader };

/**
 * A handle that gives a worker thread access to the bucket. The handle can be sent with
 * `postMessage`.
 */
export type BucketHandle =
  | { readonly dir: string }
  | { readonly port: MessagePort }
  | { readonly isThreadBucket: true };

/** Stands for the bucket that a task's thread has opened with {@link openThreadBucket}. */
export const THREAD_BUCKET: BucketHandle = { isThreadBucket: true };

let threadBucket: BucketReader | undefined;

export interface SharedBucket extends Disposable {
  readonly handle: BucketHandle;
  /** The transfer list for the message that contains the handle. */
  readonly transfer: MessagePort[];
}

type Read =
  | { readonly type: "range"; readonly key: string; readonly range: ByteRange }
  | { readonly type: "get"; readonly key: string }
  | { readonly type: "list"; readonly prefix: string; readonly options: ListOptions };

type Request = { readonly id: number } & (Read | { readonly type: "cancel" });
type Result = Uint8Array | ListEntry[];
type Response = { readonly id: number } & ({ readonly result: Result } | { readonly failure: Failure });

/**
 * Creates a bucket handle for one worker thread. When the worker exits or the returned object is
 * disposed, the main thread cancels that worker's pending reads.
 */
export function shareBucket(source: BucketSource): SharedBucket {
  if ("dir" in source) return { handle: source, transfer: [], [Symbol.dispose]() {} };
  const { port1, port2 } = new MessageChannel();
  serveReads(source.store, port1);
  return { handle: { port: port2 }, transfer: [port2], [Symbol.dispose]: () => port1.close() };
}

/**
 * Opens a bucket handle in a worker thread. Errors that are forwarded from the main thread keep
 * their error code, but not their exact class. Each read is reported as progress, so that the
 * thread is not ended as stalled.
 */
export function openBucketHandle(handle: BucketHandle): BucketReader {
  if ("isThreadBucket" in handle) {
    invariant(threadBucket, "the thread has opened a bucket");
    return threadBucket;
  }
  const reader =
    "port" in handle
      ? new PortReader(handle.port)
      : new FilesystemObjectStore(handle, { clock: systemClock, random: systemRandom });
  return {
    get: (key, signal) => reader.get(key, signal).then(countedAsProgress),
    getRange: (key, range, signal) => reader.getRange(key, range, signal).then(countedAsProgress),
    list: (prefix, options, signal) => reader.list(prefix, options, signal),
  };
}

/**
 * Opens a bucket for the lifetime of this thread. Tasks can then use it too, which lets them run
 * again after a failure: a handle of their own could be sent only once.
 */
export function openThreadBucket(handle: BucketHandle): BucketReader {
  return (threadBucket = openBucketHandle(handle));
}

function countedAsProgress(bytes: Uint8Array): Uint8Array {
  reportProgress(bytes.length);
  return bytes;
}

function serveReads(store: BucketReader, port: MessagePort): void {
  const running = new Map<number, AbortController>();
  const slicer = new TimeSlicer(systemClock);
  let latestStart = Promise.resolve();
  const read = async (id: number, request: Read): Promise<void> => {
    const controller = new AbortController();
    running.set(id, controller);
    try {
      // A query sends hundreds of reads at once, and signing them all would block this thread.
      await (latestStart = latestStart.then(() => slicer.yieldIfDue()));
      const result = await resultOf(store, request, controller.signal);
      const transfer = Array.isArray(result) ? [] : [result.buffer as ArrayBuffer];
      port.postMessage({ id, result } satisfies Response, transfer);
    } catch (error) {
      port.postMessage({ id, failure: encodeFailure(error) } satisfies Response);
    } finally {
      running.delete(id);
    }
  };
  port.on("message", (request: Request) => {
    if (request.type === "cancel") running.get(request.id)?.abort();
    else void read(request.id, request);
  });
  port.once("close", () => {
    for (const controller of running.values()) controller.abort();
  });
  port.unref();
}

function resultOf(store: BucketReader, read: Read, signal: AbortSignal): Promise<Result> {
  if (read.type === "range") return store.getRange(read.key, read.range, signal);
  if (read.type === "get") return store.get(read.key, signal);
  return Array.fromAsync(store.list(read.prefix, read.options, signal));
}

class PortReader implements BucketReader {
  readonly #port: MessagePort;
  readonly #waiting = new Map<number, (response: Response) => void>();
  #nextId = 0;

  constructor(port: MessagePort) {
    this.#port = port;
    port.on("message", (response: Response) => this.#waiting.get(response.id)?.(response));
    // Don't let the open port keep the thread alive.
    port.unref();
  }

  async getRange(key: string, range: ByteRange, signal: AbortSignal): Promise<Uint8Array> {
    return (await this.#call({ type: "range", key, range }, signal)) as Uint8Array;
  }

  async get(key: string, signal: AbortSignal): Promise<Uint8Array> {
    return (await this.#call({ type: "get", key }, signal)) as Uint8Array;
  }

  /** The whole listing arrives at once. */
  async *list(prefix: string, options: ListOptions, signal: AbortSignal): AsyncGenerator<ListEntry> {
    yield* (await this.#call({ type: "list", prefix, options }, signal)) as ListEntry[];
  }

  async #call(read: Read, signal: AbortSignal): Promise<Result> {
    throwIfAborted(signal);
    const id = this.#nextId++;
    const { promise, resolve } = Promise.withResolvers<Response>();
    this.#waiting.set(id, resolve);
    this.#port.postMessage({ ...read, id } satisfies Request, []);
    try {
      const response = await untilAborted(promise, signal);
      if ("failure" in response) throw decodeFailure(response.failure);
      return response.result;
    } finally {
      this.#waiting.delete(id);
      if (signal.aborted) this.#port.postMessage({ type: "cancel", id } satisfies Request, []);
    }
  }
}
