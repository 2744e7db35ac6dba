import type { Symbols } from "./columns.ts";

/** A binary's name is repeated in each of its unsymbolized frames, so we keep only its end. */
const MAX_BINARY_NAME_BYTES = 128;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

interface Address {
  readonly low: number;
  readonly high: number;
}

/**
 * Names a frame that has no function: `binary!0xaddress`, or `[binary]` if the address is unknown
 * too. Without a name, the frame's cost would disappear from the flame graph.
 *
 * @param path - the binary's path in UTF-8, which may be empty.
 */
export function addressName(path: Uint8Array, address: Address): string {
  return frameName(binaryName(path), address);
}

/** Returns the part of an {@link addressName} that all frames of a binary have in common. */
export function binaryName(path: Uint8Array): string {
  let start = Math.max(0, path.length - MAX_BINARY_NAME_BYTES);
  // If `start` falls in the middle of a UTF-8 character, skip ahead to the next character.
  while (start < path.length && (path[start]! & 0xc0) === 0x80) start++;
  const tail = decoder.decode(path.subarray(start));
  return tail.slice(tail.lastIndexOf("/") + 1) || "unknown";
}

/** Like {@link addressName}, for a binary whose {@link binaryName} is known. */
export function frameName(binary: string, { low, high }: Address): string {
  if (high !== 0) return `${binary}!0x${high.toString(16)}${low.toString(16).padStart(8, "0")}`;
  return low === 0 ? `[${binary}]` : `${binary}!0x${low.toString(16)}`;
}

/** Returns the indexes of the mappings that contain a location without a function. */
export function unsymbolizedMappings({ locations: { mapping, firstLine } }: Symbols): Set<number> {
  const found = new Set<number>();
  for (let i = 1; i < mapping.length; i++) if (firstLine[i] === firstLine[i + 1]) found.add(mapping[i]!);
  return found;
}
