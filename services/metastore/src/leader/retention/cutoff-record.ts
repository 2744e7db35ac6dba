import { METASTORE_RETENTION_KEY, ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";
import * as z from "zod";

import type { SteadyCutoffs } from "./steady-cutoffs.ts";

/**
 * Persists the retention cutoffs in the bucket, so that each retention run can detect a sudden jump
 * since the previous run. Keeping the cutoffs in memory would not be enough, because changing a
 * retention period usually involves restarting the leader.
 */
const recordSchema = z.record(z.string(), z.object({ cutoffMs: z.number(), heldMs: z.number() }));

/**
 * Reads the saved retention cutoffs from the bucket. Returns undefined if the record is missing or
 * cannot be parsed.
 *
 * @throws if the read fails for any other reason.
 */
export async function readCutoffs(
  objectStore: Pick<ObjectStore, "get">,
  signal: AbortSignal,
): Promise<SteadyCutoffs | undefined> {
  try {
    const text = Buffer.from(await objectStore.get(METASTORE_RETENTION_KEY, signal)).toString("utf8");
    return new Map(Object.entries(recordSchema.parse(JSON.parse(text))));
  } catch (error) {
    const isUseless = error instanceof SyntaxError || error instanceof z.ZodError;
    if (error instanceof ObjectNotFoundError || isUseless) return undefined;
    throw error;
  }
}

/**
 * Saves the retention cutoffs to the bucket.
 *
 * @throws if the write fails.
 */
export async function writeCutoffs(
  objectStore: Pick<ObjectStore, "put">,
  cutoffs: SteadyCutoffs,
  signal: AbortSignal,
): Promise<void> {
  const bytes = Buffer.from(`${JSON.stringify(Object.fromEntries(cutoffs))}\n`);
  await objectStore.put(METASTORE_RETENTION_KEY, bytes, {}, signal);
}
