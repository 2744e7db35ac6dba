import type { IncomingMessage } from "node:http";
import { estimateDecompressedBytes } from "@hearth/formats/pprof";
import { countWork } from "@hearth/server";

/**
 * Real profiles compress far less than this. A body that claims a higher ratio most likely exceeds
 * the size limit, and should get that error instead of a memory error, which invites a retry.
 */
const MAX_COUNTED_RATIO = 32;

/**
 * Charges a request for the memory that its profiles will take. A body is copied for a worker
 * thread, which decompresses it and returns batches of about the decompressed size.
 *
 * @throws {ResourceExhaustedError} if requests would hold too much memory.
 */
export function chargeProfileMemory(
  request: IncomingMessage | undefined,
  bodies: readonly Uint8Array[],
): void {
  let sizeBytes = 0;
  for (const body of bodies)
    sizeBytes += body.length + Math.min(estimateDecompressedBytes(body), body.length * MAX_COUNTED_RATIO);
  if (request) countWork(request, sizeBytes);
}
