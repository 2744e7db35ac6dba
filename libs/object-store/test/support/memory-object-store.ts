import { throwIfAborted, type Clock } from "@hearth/runtime";

import { checkKey, checkPrefix, compareKeys } from "../../src/key.ts";
import {
  type ByteRange,
  bytesOf,
  checkRange,
  type ListEntry,
  type ListOptions,
  type ObjectContent,
  ObjectExistsError,
  type ObjectInfo,
  ObjectNotFoundError,
  type ObjectStore,
  type PutOptions,
  rangeBeyondEnd,
} from "../../src/object-store.ts";

interface StoredObject {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly modifiedUnixMs: number;
}

/** A bucket in memory, for tests and simulations. */
export class MemoryObjectStore implements ObjectStore {
  readonly #clock: Clock;
  readonly #objects = new Map<string, StoredObject>();

  constructor(deps: { clock: Clock }) {
    this.#clock = deps.clock;
  }

  async put(key: string, bytes: ObjectContent, options: PutOptions, signal: AbortSignal): Promise<void> {
    checkKey(key);
    throwIfAborted(signal);
    // Bytes are stored without waiting, which keeps the order of simulated events.
    const content = "path" in bytes ? await bytesOf(bytes) : bytes;
    if (options.ifNoneMatch === "*" && this.#objects.has(key)) throw new ObjectExistsError(key);
    this.#objects.set(key, { bytes: new Uint8Array(content), modifiedUnixMs: this.#clock.nowMs() });
  }

  async get(key: string, signal: AbortSignal): Promise<Uint8Array> {
    return new Uint8Array(this.#object(key, signal).bytes);
  }

  async getRange(key: string, range: ByteRange, signal: AbortSignal): Promise<Uint8Array> {
    checkRange(range);
    const { bytes } = this.#object(key, signal);
    const end = range.offset + range.length;
    if (end > bytes.length) throw rangeBeyondEnd(key, range);
    return new Uint8Array(bytes.subarray(range.offset, end));
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo> {
    const { bytes, modifiedUnixMs } = this.#object(key, signal);
    return { sizeBytes: bytes.length, modifiedUnixMs };
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    checkKey(key);
    throwIfAborted(signal);
    this.#objects.delete(key);
  }

  async *list(prefix: string, options: ListOptions, signal: AbortSignal): AsyncGenerator<ListEntry> {
    checkPrefix(prefix);
    throwIfAborted(signal);
    const keys = [...this.#objects.keys()].filter((key) => key.startsWith(prefix)).sort(compareKeys);
    let lastFolder: string | undefined;
    for (const key of keys) {
      throwIfAborted(signal);
      const folder = options.delimiter === undefined ? undefined : folderOf(key, prefix);
      if (!isAfter(folder ?? key, options.startAfter)) continue;
      if (folder === undefined) {
        const stored = this.#objects.get(key);
        if (stored) yield objectEntry(key, stored);
      } else if (folder !== lastFolder) {
        lastFolder = folder;
        yield { type: "prefix", prefix: folder };
      }
    }
  }

  async checkAccess(signal: AbortSignal): Promise<void> {
    throwIfAborted(signal);
  }

  /** Returns a copy of all objects as they are now, like a snapshot of a disk. */
  copy(): ReadonlyMap<string, StoredObject> {
    return new Map(this.#objects);
  }

  replaceWith(copy: ReadonlyMap<string, StoredObject>): void {
    this.#objects.clear();
    for (const [key, object] of copy) this.#objects.set(key, object);
  }

  #object(key: string, signal: AbortSignal): StoredObject {
    checkKey(key);
    throwIfAborted(signal);
    const stored = this.#objects.get(key);
    if (!stored) throw new ObjectNotFoundError(key);
    return stored;
  }
}

/**
 * Returns the immediate subfolder of `prefix` in which `key` lies, as a full path with a trailing
 * slash. Returns undefined if the key is not in a subfolder.
 */
function folderOf(key: string, prefix: string): string | undefined {
  const slash = key.indexOf("/", prefix.length);
  return slash === -1 ? undefined : key.slice(0, slash + 1);
}

function isAfter(name: string, startAfter: string | undefined): boolean {
  return startAfter === undefined || compareKeys(name, startAfter) > 0;
}

function objectEntry(key: string, stored: StoredObject): ListEntry {
  return { type: "object", key, sizeBytes: stored.bytes.length, modifiedUnixMs: stored.modifiedUnixMs };
}
