import { DataLossError } from "@hearth/errors";
import type { DatasetMeta, Section, SectionKind } from "./block-meta.ts";
import { openSection } from "./codec/section-codec.ts";

/** Reads byte ranges from a single object. `@hearth/object-store` provides implementations. */
export interface RangeReader {
  /** Reads exactly `length` bytes, starting at `offset`. */
  read(offset: number, length: number, signal: AbortSignal): Promise<Uint8Array>;
}

/**
 * Sections that are at most this far apart are fetched in a single request, because reading the
 * bytes between them is cheaper than making a second request.
 */
const COALESCE_GAP_BYTES = 64 * 1024;

/** The bytes `[offset, end)` of a block. */
export interface Extent {
  readonly offset: number;
  readonly end: number;
}

interface Range extends Extent {
  readonly sections: readonly Section[];
}

/**
 * Fetches sections of a dataset, verifies their checksums and decompresses them. Neighboring
 * sections are read in one request.
 *
 * @param block - the block ID, used in error messages.
 * @returns the decompressed bytes of every requested section.
 * @throws {DataLossError} if a section is missing or corrupt.
 */
export async function fetchSections(
  dataset: DatasetMeta,
  kinds: readonly SectionKind[],
  options: { reader: RangeReader; block: string },
  signal: AbortSignal,
): Promise<ReadonlyMap<SectionKind, Uint8Array>> {
  return openSections(await fetchStoredSections(dataset, kinds, options, signal), options.block);
}

/** A section's raw bytes from storage, before checksum verification and decompression. */
export interface StoredSection {
  readonly section: Section;
  readonly stored: Uint8Array;
}

/**
 * Like {@link fetchSections}, but leaves the sections unverified and compressed, to save memory.
 */
export async function fetchStoredSections(
  dataset: DatasetMeta,
  kinds: readonly SectionKind[],
  options: { reader: RangeReader; block: string },
  signal: AbortSignal,
): Promise<readonly StoredSection[]> {
  const sections = kinds.map((kind) => sectionOf(dataset, kind, options.block));
  return fetchStored(sections, options.reader, signal);
}

/** Fetches sections or pages as they are stored, and returns them in the given order. */
export async function fetchStored(
  parts: readonly Section[],
  reader: RangeReader,
  signal: AbortSignal,
): Promise<readonly StoredSection[]> {
  const fetchRange = async ({ offset, end, sections }: Range): Promise<StoredSection[]> => {
    const bytes = await reader.read(offset, end - offset, signal);
    return sections.map((section) => {
      const start = section.offset - offset;
      return { section, stored: bytes.subarray(start, start + section.sizeBytes) };
    });
  };
  const fetched = (await Promise.all(coalesce(parts).map(fetchRange))).flat();
  return fetched.sort((a, b) => parts.indexOf(a.section) - parts.indexOf(b.section));
}

/**
 * Verifies and decompresses sections that were fetched with {@link fetchStoredSections}.
 *
 * @throws {DataLossError} if a section has the wrong checksum or cannot be decompressed.
 */
export function openSections(
  sections: readonly StoredSection[],
  block: string,
): ReadonlyMap<SectionKind, Uint8Array> {
  return new Map(sections.map(({ section, stored }) => [section.kind, openSection(section, stored, block)]));
}

/** @throws {DataLossError} if the dataset has no such section. */
export function sectionOf(dataset: DatasetMeta, kind: SectionKind, block: string): Section {
  const section = dataset.sections.find((candidate) => candidate.kind === kind);
  if (!section) throw new DataLossError(`block: section is missing: block=${block} section=${kind}`);
  return section;
}

/** Returns the reads that {@link fetchStored} makes for these sections. */
export function extentsOfSections(sections: readonly Section[]): Extent[] {
  return coalesce(sections);
}

/** Groups nearby sections into byte ranges that can each be fetched with one request. */
function coalesce(sections: readonly Section[]): Range[] {
  const ranges: Range[] = [];
  for (const section of sections.toSorted((a, b) => a.offset - b.offset)) {
    const last = ranges.at(-1);
    const end = section.offset + section.sizeBytes;
    if (last && section.offset - last.end <= COALESCE_GAP_BYTES) {
      ranges[ranges.length - 1] = {
        offset: last.offset,
        end: Math.max(last.end, end),
        sections: [...last.sections, section],
      };
    } else {
      ranges.push({ offset: section.offset, end, sections: [section] });
    }
  }
  return ranges;
}
