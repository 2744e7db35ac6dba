/*
 * Translates the addresses in a profile into those of the ELF file. Depending on the profiler, they
 * are process addresses, file offsets or already ELF addresses. A profile does not say which, so we
 * infer that from its mapping. The library's README lists what each profiler sends.
 *
 * A wrong guess is often off by just a page, and names another function. So an address that has
 * no translation, or two different ones, gets no name.
 */
import type { CodeSegment } from "./addresses.ts";

/** Where a profile says that a binary was mapped. All three are 0 if it doesn't say. */
export interface MappedRange {
  readonly start: number;
  readonly limit: number;
  readonly offset: number;
}

/** Returns the address in the ELF file, or undefined if we cannot tell. */
export type Translation = (address: number) => number | undefined;

/** Returns a segment's possible load biases: an address in the profile minus that in the file. */
type BiasRule = (mapped: MappedRange, segment: CodeSegment) => number[];

const MIN_PAGE_BYTES = 4 << 10;
const MAX_PAGE_BYTES = 64 << 10;
const PAGE_SIZES = [MIN_PAGE_BYTES, 16 << 10, MAX_PAGE_BYTES];
/** A range from 0 to at least this limit is a placeholder, since no code is that large. */
const PLACEHOLDER_LIMIT = 2 ** 32 - 1;
/** The first rule that applies to any segment decides, so the most certain one comes first. */
const RULES: readonly BiasRule[] = [byFileOffset, bySize, byImageStart, byFixedAddress];

/**
 * Returns the translation for one mapping of a profile.
 *
 * @param addresses - the profile's addresses in that mapping, which may contradict a convention.
 */
export function translationOf(
  mapped: MappedRange,
  segments: readonly CodeSegment[],
  addresses: readonly number[],
): Translation {
  const { start, limit, offset } = mapped;
  // Grafana Alloy uploads stripped files without segments, and its profiles have ELF addresses.
  if (segments.length === 0) return (address) => address;
  if (start === 0 && limit >= PLACEHOLDER_LIMIT) return (address) => (offset === 0 ? address : undefined);

  // The sender has already translated the addresses that are outside of the range.
  const isOutside = (address: number): boolean => address < start || address >= limit;
  const outsideAreOffsets = looksLikeFileOffsets(addresses.filter(isOutside), segments);
  const candidates = candidatesFor(mapped, segments);
  return (address) => {
    if (isOutside(address)) return outsideAreOffsets ? undefined : address;
    let found: number | undefined;
    for (const { segment, bias } of candidates) {
      if (!contains(segment, address - bias)) continue;
      if (found !== undefined && found !== address - bias) return undefined;
      found = address - bias;
    }
    return found;
  };
}

/**
 * Returns the distances by which a segment's addresses may exceed its file offsets. If a debug file
 * has lost the offset, these are the usual ones: lld leaves a page between them, and a program
 * that is not position-independent starts at 2 MiB with lld, or at 4 MiB with GNU ld.
 */
export function offsetGaps(segment: CodeSegment): number[] {
  if (hasOffset(segment)) return [segment.address - segment.offset];
  return [...PAGE_SIZES, ...PAGE_SIZES.map((page) => (2 << 20) + page), 4 << 20];
}

function candidatesFor(mapped: MappedRange, segments: readonly CodeSegment[]) {
  for (const rule of RULES) {
    const all = segments.flatMap((segment) => rule(mapped, segment).map((bias) => ({ segment, bias })));
    // If several segments match by size, prefer the one that is mapped at its own ELF address.
    const unmoved = rule === bySize ? all.filter(({ bias }) => bias === 0) : [];
    if (all.length > 0) return unmoved.length > 0 ? unmoved : all;
  }
  return [];
}

/** Applies if the mapping is the part of the file that its offset says. */
function byFileOffset(mapped: MappedRange, segment: CodeSegment): number[] {
  if (!hasOffset(segment)) return [];
  const end = mapped.offset + mapped.limit - mapped.start;
  const segmentEnd = segment.offset + segment.sizeBytes;
  if (end <= segment.offset || mapped.offset >= segmentEnd) return [];
  // The offset 0 may also be a missing one, or that of the whole image, so the range must fit too.
  const isCredible =
    mapped.offset > 0 ||
    segment.offset === 0 ||
    pageSizesOf(mapped, segment).some((page) => segment.offset < page && end <= roundUp(segmentEnd, page));
  return isCredible ? [offsetBias(mapped, segment)] : [];
}

/** Applies if the mapping or the segment lacks its file offset, and both have the same size. */
function bySize(mapped: MappedRange, segment: CodeSegment): number[] {
  if (hasOffset(segment) && mapped.offset > 0) return [];
  return [1, ...pageSizesOf(mapped, segment)].flatMap((page) => {
    const first = roundDown(segment.address, page);
    const bias = mapped.start - first;
    const hasSize = roundUp(endOf(segment), page) - first === mapped.limit - mapped.start;
    return hasSize && bias % MIN_PAGE_BYTES === 0 ? [bias] : [];
  });
}

/** Applies if one mapping covers the loaded binary from its first byte to the end of the code. */
function byImageStart(mapped: MappedRange, segment: CodeSegment): number[] {
  const { start, limit, offset } = mapped;
  if (offset > 0) return [];
  const isFixed = start <= segment.address && endOf(segment) <= limit;
  const isMoved = endOf(segment) <= limit - start;
  if (!hasOffset(segment)) {
    // A range from 0 may hold file offsets, and those of unaligned code are not its addresses.
    if (start === 0 && segment.address % MIN_PAGE_BYTES !== 0) return [];
    if (isFixed) return [0];
    return isMoved ? [start] : [];
  }
  if (start === 0) return [offsetBias(mapped, segment), ...(isFixed ? [0] : [])];
  const gapBytes = segment.address - segment.offset;
  if (isFixed && start <= gapBytes) return [0];
  // A gap of more than a page means that the file's addresses don't start at 0.
  if (!isMoved || gapBytes > MAX_PAGE_BYTES) return [];
  // Code in the file's first page is mapped from the offset 0 too, so the range may start there.
  return segment.offset < MIN_PAGE_BYTES ? [start, offsetBias(mapped, segment)] : [start];
}

/** Applies if the mapping starts with the segment or lies within it, in ELF addresses. */
function byFixedAddress(mapped: MappedRange, segment: CodeSegment): number[] {
  // A mapping that starts in the middle of the segment has a real file offset. A relocated kernel
  // must not match here, and gives 0 or its address as the offset.
  const isMidSegment = !hasOffset(segment) && mapped.offset > 0 && mapped.offset < PLACEHOLDER_LIMIT;
  const fits = [1, ...pageSizesOf(mapped, segment)].some(
    (page) =>
      mapped.start === roundDown(segment.address, page) ||
      (isMidSegment && mapped.start > segment.address && mapped.limit <= roundUp(endOf(segment), page)),
  );
  return fits && mapped.start > 0 ? [0] : [];
}

/**
 * Tells whether some addresses lie before the code, while all would be in it as file offsets.
 * Linkers put `_start` early, so one stack of the main thread is usually enough to notice that.
 */
function looksLikeFileOffsets(addresses: readonly number[], segments: readonly CodeSegment[]): boolean {
  const lowest = addresses.reduce((low, address) => Math.min(low, address), Infinity);
  if (segments.some(({ address }) => address <= lowest)) return false;
  return segments.some((segment) => {
    const gapBytes = hasOffset(segment)
      ? segment.address - segment.offset
      : roundUp(segment.address - lowest, MIN_PAGE_BYTES);
    const isInFile = hasOffset(segment) || gapBytes < segment.address;
    return isInFile && addresses.every((address) => contains(segment, address + gapBytes));
  });
}

/**
 * Tells whether the segment's file offset is valid. In a separate debug file, it is valid only if
 * the segment starts with the ELF header.
 */
function hasOffset({ offset, fileBytes, sizeBytes }: CodeSegment): boolean {
  return fileBytes === sizeBytes || (fileBytes > 0 && offset === 0);
}

function offsetBias(mapped: MappedRange, segment: CodeSegment): number {
  return mapped.start - mapped.offset - (segment.address - segment.offset);
}

/** Returns the page sizes with which a kernel could have made this mapping of the segment. */
function pageSizesOf({ start, offset }: MappedRange, segment: CodeSegment): number[] {
  const aligned = [start, offset, hasOffset(segment) ? segment.address - segment.offset : 0];
  return PAGE_SIZES.filter((page) => aligned.every((value) => value % page === 0));
}

function contains(segment: CodeSegment, address: number): boolean {
  return address >= segment.address && address < endOf(segment);
}

function endOf({ address, sizeBytes }: CodeSegment): number {
  return address + sizeBytes;
}

function roundDown(value: number, unit: number): number {
  return Math.floor(value / unit) * unit;
}

function roundUp(value: number, unit: number): number {
  return Math.ceil(value / unit) * unit;
}
