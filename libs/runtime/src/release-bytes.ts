/** Buffers up to this size may be shared, because Node pools them or reads sockets into them. */
const MAX_SHARED_BYTES = 64 * 1024;

/**
 * Frees the buffer behind a large array immediately, after which every view of that buffer is
 * empty. V8 runs a full garbage collection for every 64 MB of buffers that accumulate, which would
 * otherwise happen every few hundred profiles.
 *
 * @param bytes - an array whose whole buffer belongs to the caller. As a precaution, nothing is
 *   freed if the array is small or covers less than half of its buffer.
 */
export function releaseBytes({ buffer, length }: Uint8Array): void {
  if (length > MAX_SHARED_BYTES && 2 * length > buffer.byteLength && buffer instanceof ArrayBuffer)
    buffer.transfer(0);
}
