import { UnavailableError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";

import type {
  ByteRange,
  ListEntry,
  ListOptions,
  ObjectContent,
  ObjectInfo,
  ObjectStore,
  PutOptions,
} from "../../src/object-store.ts";

export interface ObjectOperation {
  readonly name: "put" | "get" | "getRange" | "head" | "delete" | "list" | "checkAccess";
  /**
   * The key of the object being accessed. For `list` it is the prefix, and for `checkAccess` it is
   * an empty string.
   */
  readonly key: string;
  /** The sequence number of this operation, starting at 0. */
  readonly index: number;
}

/** Fault injected into one operation. An empty object means no fault. */
export interface Fault {
  /**
   * How long to delay the operation, measured on the injected clock. With `Infinity`, the operation
   * hangs until the caller aborts it.
   */
  readonly delayMs?: number;
  /** If set, the operation is not performed and this error is thrown instead. */
  readonly error?: Error;
  /** If true, the operation is performed but still throws, as if its response had been lost. */
  readonly replyIsLost?: boolean;
  /**
   * Truncates the result of a read to this many bytes, to simulate a dropped connection or a
   * partially written file.
   */
  readonly cutToBytes?: number;
}

/**
 * Wraps an object store and injects faults, so that tests can check how callers handle storage
 * failures.
 */
export class FaultyObjectStore implements ObjectStore {
  readonly #inner: ObjectStore;
  readonly #clock: Clock;
  readonly #plan: (operation: ObjectOperation) => Fault;
  #operationCount = 0;

  /**
   * Wraps the `inner` store. Before each operation, `deps.plan` is called once to decide which
   * fault to inject, if any.
   */
  constructor(inner: ObjectStore, deps: { clock: Clock; plan: (operation: ObjectOperation) => Fault }) {
    this.#inner = inner;
    this.#clock = deps.clock;
    this.#plan = deps.plan;
  }

  async put(key: string, bytes: ObjectContent, options: PutOptions, signal: AbortSignal): Promise<void> {
    await this.#inject("put", key, signal, () => this.#inner.put(key, bytes, options, signal));
  }

  async get(key: string, signal: AbortSignal): Promise<Uint8Array> {
    const { result, fault } = await this.#inject("get", key, signal, () => this.#inner.get(key, signal));
    return truncate(result, fault);
  }

  async getRange(key: string, range: ByteRange, signal: AbortSignal): Promise<Uint8Array> {
    const read = (): Promise<Uint8Array> => this.#inner.getRange(key, range, signal);
    const { result, fault } = await this.#inject("getRange", key, signal, read);
    return truncate(result, fault);
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo> {
    return (await this.#inject("head", key, signal, () => this.#inner.head(key, signal))).result;
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    await this.#inject("delete", key, signal, () => this.#inner.delete(key, signal));
  }

  async *list(prefix: string, options: ListOptions, signal: AbortSignal): AsyncGenerator<ListEntry> {
    await this.#inject("list", prefix, signal, async () => {});
    yield* this.#inner.list(prefix, options, signal);
  }

  async checkAccess(signal: AbortSignal): Promise<void> {
    await this.#inject("checkAccess", "", signal, () => this.#inner.checkAccess(signal));
  }

  async #inject<T>(
    name: ObjectOperation["name"],
    key: string,
    signal: AbortSignal,
    work: () => Promise<T>,
  ): Promise<{ result: T; fault: Fault }> {
    const fault = this.#plan({ name, key, index: this.#operationCount++ });
    if (fault.delayMs !== undefined) await this.#clock.sleep(fault.delayMs, signal);
    if (fault.error) throw fault.error;
    const result = await work();
    if (fault.replyIsLost) throw new UnavailableError(`connection lost: key=${key}`);
    return { result, fault };
  }
}

function truncate(bytes: Uint8Array, fault: Fault): Uint8Array {
  return fault.cutToBytes === undefined ? bytes : bytes.slice(0, fault.cutToBytes);
}
