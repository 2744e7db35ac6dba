/**
 * Buffers up to this size may be shared with other code, because Node uses such buffers for its
 * allocation pool and for socket reads.
 */
const MAX_SHARED_BYTES = 64 * 1024;

/**
 * Immediately frees the buffer behind a large array, leaving every view of that buffer empty. V8
 * runs a full garbage collection whenever 64 MB of buffers have accumulated. Unless we free buffers
 * early, that happens every few hundred profiles.
 *
 * @param bytes - an array whose whole buffer belongs to the caller. As a precaution, nothing is
 *   freed if the array is small or covers at most half of its buffer.
 */
export function releaseBytes({ buffer, length }: Uint8Array): void {
  if (length > MAX_SHARED_BYTES && 2 * length > buffer.byteLength && buffer instanceof ArrayBuffer)
    buffer.transfer(0);
}

/**
 * Immediately frees the buffers behind arrays of any size that were transferred to this thread. A
 * worker thread has a small heap, for which V8 runs a full collection after only 8 MB of buffers.
 */
export function releaseTransferred(arrays: Iterable<Uint8Array>): void {
  for (const { buffer } of arrays) if (buffer instanceof ArrayBuffer && !buffer.detached) buffer.transfer(0);
}
