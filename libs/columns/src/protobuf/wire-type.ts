export const WIRE_VARINT = 0;
export const WIRE_FIXED64 = 1;
export const WIRE_BYTES = 2;
export const WIRE_GROUP_START = 3;
export const WIRE_GROUP_END = 4;
export const WIRE_FIXED32 = 5;

/**
 * Returns the tag for a varint field. A tag holds the wire type in its lowest three bits (0 for
 * varints) and the field number in the remaining bits.
 */
export function numberTag(field: number): number {
  return field << 3;
}

/** Returns the tag for a fixed-width 64-bit field. */
export function fixedTag(field: number): number {
  return (field << 3) | WIRE_FIXED64;
}

/** Returns the tag for a length-delimited field, such as a message, string or packed list. */
export function bytesTag(field: number): number {
  return (field << 3) | WIRE_BYTES;
}
