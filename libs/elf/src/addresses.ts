/*
 * Only the low 48 bits of an address are kept. The top 16 are all equal on x86-64 and arm64, and
 * without them even a kernel address is a safe integer.
 */

/** A range of memory with executable code. */
export interface CodeRange {
  readonly address: number;
  readonly sizeBytes: number;
}

/** An executable `PT_LOAD` segment. */
export interface CodeSegment extends CodeRange {
  /** Where the segment starts in the file. */
  readonly offset: number;
  /** How much of the segment is in the file. A separate debug file has little or none of it. */
  readonly fileBytes: number;
}

/** Joins the 32-bit halves of a 64-bit address, and keeps its low 48 bits. */
export function addressOf(low: number, high: number): number {
  return (high & 0xffff) * 2 ** 32 + low;
}
