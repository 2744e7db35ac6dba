import { stat } from "node:fs/promises";

import { blockObjectKey, type ObjectContent, type ObjectStore } from "@hearth/object-store";
import { type Clock, type Random, type RateLimit, retry, Semaphore } from "@hearth/runtime";

import type { Content, MergedOutput } from "../merge/merger.ts";
import { tempFileError } from "../merge/temp-file-error.ts";
import { STORAGE_RETRIES } from "../storage-retry.ts";

export interface OutputStoreDeps {
  readonly objectStore: ObjectStore;
  readonly writeLimit: RateLimit;
  readonly clock: Clock;
  readonly random: Random;
}

/** The maximum number of concurrent uploads across all jobs. */
const MAX_CONCURRENT_PUTS = 4;

export class OutputStore {
  readonly #deps: OutputStoreDeps;
  readonly #puts = new Semaphore(MAX_CONCURRENT_PUTS);

  constructor(deps: OutputStoreDeps) {
    this.#deps = deps;
  }

  /**
   * Uploads all output blocks, and fails if any upload fails.
   *
   * After a failure, we must not delete the blocks that were already uploaded. Block IDs are
   * derived from the content, so another run of the job may have produced the same objects and
   * registered them.
   *
   * @throws the bucket's error once the retries are exhausted, or the signal's reason if it is
   *   aborted.
   */
  async store(outputs: readonly MergedOutput[], signal: AbortSignal): Promise<void> {
    const stop = new AbortController();
    const either = AbortSignal.any([signal, stop.signal]);
    const puts = outputs.map((output) => this.#puts.run(() => this.#put(output, either), either));
    try {
      await Promise.all(puts);
    } catch (error) {
      stop.abort(error);
      await Promise.allSettled(puts);
      throw error;
    }
  }

  async #put({ meta, content }: MergedOutput, signal: AbortSignal): Promise<void> {
    const { clock, objectStore, random, writeLimit } = this.#deps;
    const key = blockObjectKey(meta);
    const bytes = await uploadOf(content);
    await writeLimit.take(bytes.length, signal);
    await retry(() => objectStore.put(key, bytes, {}, signal), STORAGE_RETRIES, { clock, random }, signal);
  }
}

/**
 * Returns what to upload for an output block. A temporary file is never read into memory whole.
 *
 * @throws {UnavailableError} if the file cannot be read.
 */
async function uploadOf(content: Content): Promise<ObjectContent> {
  if (content.type === "memory") return content.bytes;
  try {
    return { path: content.path, length: (await stat(content.path)).size };
  } catch (error) {
    throw tempFileError(error);
  }
}
