/**
 * Returns a buffer that can hold at least `length` bytes. If `bytes` is too small, its content is
 * copied to a new buffer of at least twice the size.
 */
export function withRoom(bytes: Uint8Array<ArrayBuffer>, length: number): Uint8Array<ArrayBuffer> {
  if (length <= bytes.length) return bytes;
  const larger = new Uint8Array(Math.max(length, bytes.length * 2));
  larger.set(bytes);
  return larger;
}
