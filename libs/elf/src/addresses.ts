/*
 * Debug information uses the addresses of the ELF file, while profilers send either those or the
 * addresses in a running process. This file translates both.
 *
 * Only the low 48 bits of an address are kept. The others are all equal on x86-64 and arm64, and
 * without them even a kernel address is a safe integer.
 */

/** A range of memory with executable code. */
export interface CodeRange {
  readonly address: number;
  readonly sizeBytes: number;
}

/** An executable `PT_LOAD` segment. */
export interface CodeSegment extends CodeRange {
  readonly offset: number;
  /** How much of the segment is in the file. A separate debug file has little or none of it. */
  readonly fileBytes: number;
}

/** Where a profile says that a binary was mapped. All three are 0 if it doesn't say. */
export interface MappedRange {
  readonly start: number;
  readonly limit: number;
  readonly offset: number;
}

const PAGE_SIZES = [4 << 10, 16 << 10, 64 << 10];

export function addressOf(low: number, high: number): number {
  return (high & 0xffff) * 2 ** 32 + low;
}

/**
 * Returns the address in the ELF file that belongs to an address in a profile. If no rule applies,
 * the address is returned as it is, and finds a name only if it lies in the file's code.
 */
export function elfAddress(address: number, mapped: MappedRange, segments: readonly CodeSegment[]): number {
  if (address < mapped.start || address >= mapped.limit) return address;
  const distance = address - mapped.start;
  for (const segment of segments) {
    const within = distance + mapped.offset - segment.offset;
    if (within >= 0 && within < segment.fileBytes) return segment.address + within;
  }
  // A separate debug file has lost its offsets, so we recognize the segment by its size.
  for (const pageBytes of PAGE_SIZES) {
    for (const segment of segments) {
      const first = Math.floor(segment.address / pageBytes) * pageBytes;
      const end = Math.ceil((segment.address + segment.sizeBytes) / pageBytes) * pageBytes;
      if (end - first === mapped.limit - mapped.start) return first + distance;
    }
  }
  return address;
}
