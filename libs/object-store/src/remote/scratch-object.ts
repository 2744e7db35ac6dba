import { deadline, UlidFactory } from "@hearth/runtime";

import { STAGING_FOLDER } from "../key.ts";
import type { RemoteDeps, RetryingBucket } from "./retrying-bucket.ts";

export interface ScratchObject {
  readonly key: string;
  /** The part of the key up to and including its last slash. */
  readonly prefix: string;
}

export const SCRATCH_BYTES: Uint8Array = Buffer.from("This is a temporary object of Hearth.\n");

const CLEANUP_MS = 2_000;

/**
 * Creates a small, uniquely named object in a subfolder of the staging folder, runs `work`, and
 * then removes the object. The removal is best effort, and is attempted even if `signal` has
 * aborted.
 */
export async function withScratchObject<T>(
  bucket: RetryingBucket,
  options: RemoteDeps & { readonly folder: string },
  work: (object: ScratchObject) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const prefix = `${STAGING_FOLDER}/${options.folder}/`;
  const key = prefix + new UlidFactory(options).next();
  await bucket.put(key, SCRATCH_BYTES, {}, signal);
  try {
    return await work({ key, prefix });
  } finally {
    using limit = deadline(CLEANUP_MS, options.clock);
    await bucket.delete(key, limit.signal).catch(() => undefined);
  }
}
