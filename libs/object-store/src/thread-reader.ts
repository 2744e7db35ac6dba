/**
 * Lets worker threads read from the bucket. If the bucket is a local directory, each thread reads
 * it directly. Reads from a remote bucket go through the main thread, so that all threads share the
 * same client library, credentials, connections and retry budget. The bytes are then transferred to
 * the worker thread without copying.
 */
import { MessageChannel, type MessagePort } from "node:worker_threads";
import { systemClock, systemRandom, throwIfAborted, untilAborted } from "@hearth/runtime";
import { decodeFailure, encodeFailure, type Failure } from "@hearth/worker-pool";

import { FilesystemObjectStore } from "./filesystem/filesystem-object-store.ts";
import type { ByteRange, ObjectStore } from "./object-store.ts";

type RangeStore = Pick<ObjectStore, "getRange">;

/**
 * The bucket that the main thread shares with worker threads: either a local directory that the
 * workers read directly, or a store that the main thread reads for them.
 */
export type BucketSource = { readonly dir: string } | { readonly store: RangeStore };

/**
 * A handle that gives a worker thread access to the bucket. The handle can be sent with
 * `postMessage`.
 */
export type BucketHandle = { readonly dir: string } | { readonly port: MessagePort };

export interface SharedBucket extends Disposable {
  readonly handle: BucketHandle;
  /** The transfer list for the message that contains the handle. */
  readonly transfer: MessagePort[];
}

type Request =
  | { readonly type: "read"; readonly id: number; readonly key: string; readonly range: ByteRange }
  | { readonly type: "cancel"; readonly id: number };

type Response = { readonly id: number } & ({ readonly bytes: Uint8Array } | { readonly failure: Failure });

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
 * their error code, but not their exact class.
 */
export function openBucketHandle(handle: BucketHandle): RangeStore {
  if ("port" in handle) return new PortReader(handle.port);
  return new FilesystemObjectStore(handle, { clock: systemClock, random: systemRandom });
}

function serveReads(store: RangeStore, port: MessagePort): void {
  const running = new Map<number, AbortController>();
  const read = async (id: number, key: string, range: ByteRange): Promise<void> => {
    const controller = new AbortController();
    running.set(id, controller);
    try {
      const bytes = await store.getRange(key, range, controller.signal);
      port.postMessage({ id, bytes } satisfies Response, [bytes.buffer as ArrayBuffer]);
    } catch (error) {
      port.postMessage({ id, failure: encodeFailure(error) } satisfies Response);
    } finally {
      running.delete(id);
    }
  };
  port.on("message", (request: Request) => {
    if (request.type === "read") void read(request.id, request.key, request.range);
    else running.get(request.id)?.abort();
  });
  port.once("close", () => {
    for (const controller of running.values()) controller.abort();
  });
  port.unref();
}

class PortReader implements RangeStore {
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
    throwIfAborted(signal);
    const id = this.#nextId++;
    const { promise, resolve } = Promise.withResolvers<Response>();
    this.#waiting.set(id, resolve);
    this.#port.postMessage({ type: "read", id, key, range } satisfies Request, []);
    try {
      const response = await untilAborted(promise, signal);
      if ("failure" in response) throw decodeFailure(response.failure);
      return response.bytes;
    } finally {
      this.#waiting.delete(id);
      if (signal.aborted) this.#port.postMessage({ type: "cancel", id } satisfies Request, []);
    }
  }
}
