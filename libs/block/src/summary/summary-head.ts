import { DataLossError } from "@hearth/errors";
import type { Section } from "../block-meta.ts";
import { SectionReader, SectionWriter } from "../codec/section-bytes.ts";
import type { MarkedProfiles, ProfileEnds } from "../profile-ends.ts";

/** The `summary` section: what a query needs to choose summaries, and to find their pages. */
export interface SummaryHead {
  readonly types: readonly SummedType[];
  /** The page with the frames of all types. */
  readonly frames: SummaryPage;
  readonly hasUnnamedFrames: boolean;
  readonly ends: ProfileEnds;
  /**
   * In the summary of a day, the IDs of the blocks whose datasets of this service were added up.
   */
  readonly covers: readonly string[];
}

export interface SummedType {
  /** The value of the `__profile_type__` label, which is empty for series without it. */
  readonly profileType: string;
  readonly rowCount: number;
  /** The factor for the stored values. Types that differ only in it have the same pages. */
  readonly unit: number;
  readonly pages: readonly SummaryPage[];
}

/** A page is stored like a section, but its offset counts from the start of the `sums` section. */
export interface SummaryPage extends Omit<Section, "kind"> {
  readonly nodeCount: number;
}

/** Encodes a dataset's `summary` section. */
export function encodeSummaryHead({
  types,
  frames,
  hasUnnamedFrames,
  ends,
  covers,
}: SummaryHead): Uint8Array {
  const writer = new SectionWriter();
  writer.uint(types.length);
  for (const { profileType, rowCount, unit, pages } of types) {
    writer.string(profileType);
    for (const number of [rowCount, unit, pages.length]) writer.integer(number);
    for (const page of pages) writePage(writer, page);
  }
  writePage(writer, frames);
  writer.uint(Number(hasUnnamedFrames));
  writeMarked(writer, ends.head);
  writeMarked(writer, ends.tail);
  writer.uint(covers.length);
  for (const id of covers) writer.string(id);
  return writer.written();
}

/**
 * Decodes a dataset's `summary` section.
 *
 * @throws {DataLossError} if the section is damaged.
 */
export function decodeSummaryHead(bytes: Uint8Array): SummaryHead {
  const reader = new SectionReader(bytes, "summary");
  const list = <T>(read: () => T): T[] => Array.from({ length: reader.count() }, read);
  const text = (): string => UTF8.decode(reader.bytes(reader.uint()));
  const head = {
    types: list(() => ({
      profileType: text(),
      rowCount: reader.integer(),
      unit: reader.integer(),
      pages: list(() => readPage(reader)),
    })),
    frames: readPage(reader),
    hasUnnamedFrames: reader.uint() !== 0,
    ends: { head: readMarked(reader), tail: readMarked(reader) },
    covers: list(text),
  };
  reader.end();
  return head;
}

const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });

function writePage(writer: SectionWriter, page: SummaryPage): void {
  for (const number of [page.offset, page.sizeBytes, page.rawSizeBytes, page.crc, page.nodeCount])
    writer.uint(number);
}

function readPage(reader: SectionReader): SummaryPage {
  const [offset, sizeBytes, rawSizeBytes] = [reader.uint(), reader.uint(), reader.uint()];
  const [crc, nodeCount] = [reader.uint(), reader.uint()];
  if (nodeCount > rawSizeBytes) throw new DataLossError("block: more nodes than bytes: section=summary");
  return {
    offset,
    sizeBytes,
    rawSizeBytes,
    crc,
    nodeCount,
    codec: sizeBytes < rawSizeBytes ? "zstd" : "none",
  };
}

function writeMarked(writer: SectionWriter, { startMs, endMs, marks }: MarkedProfiles): void {
  writer.integer(startMs);
  writer.integer(endMs);
  writer.uint(marks.length);
  for (let i = 0; i < marks.length; i++) writer.uint(marks[i]! - (marks[i - 1] ?? 0));
}

function readMarked(reader: SectionReader): MarkedProfiles {
  const startMs = reader.integer();
  const endMs = reader.integer();
  const marks = new Uint32Array(reader.count());
  for (let i = 0; i < marks.length; i++) marks[i] = (marks[i - 1] ?? 0) + reader.uint();
  return { startMs, endMs, marks };
}
