/** A binary's name is repeated in each of its unsymbolized frames, so we keep only its end. */
const MAX_BINARY_NAME_BYTES = 128;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * Names a frame that has no function: `binary!0xaddress`, or `[binary]` if the address is unknown
 * too. Without a name, the frame's cost would disappear from the flame graph.
 *
 * @param path - the binary's path in UTF-8, which may be empty.
 */
export function addressName(
  path: Uint8Array,
  { low, high }: { readonly low: number; readonly high: number },
): string {
  let start = Math.max(0, path.length - MAX_BINARY_NAME_BYTES);
  // If `start` falls in the middle of a UTF-8 character, skip ahead to the next character.
  while (start < path.length && (path[start]! & 0xc0) === 0x80) start++;
  const tail = decoder.decode(path.subarray(start));
  const binary = tail.slice(tail.lastIndexOf("/") + 1) || "unknown";
  const address = (BigInt(high) << 32n) | BigInt(low);
  return address === 0n ? `[${binary}]` : `${binary}!0x${address.toString(16)}`;
}
