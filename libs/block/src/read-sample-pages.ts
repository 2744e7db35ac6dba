import { crc32 } from "node:zlib";
import type { Arena } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { SamplePage } from "@hearth/profile";
import { throwIfAborted } from "@hearth/runtime";
import type { DatasetMeta } from "./block-meta.ts";
import { type Extent, type RangeReader, sectionOf } from "./dataset-reader.ts";
import { decodeSamplePage, type PagedDataset } from "./sections/samples-section.ts";

/** A request for this many bytes of pages takes about as long as working through them. */
const REQUEST_BYTES = 2 << 20;
/** Reading this many bytes of unwanted pages is cheaper than making another request. */
const MAX_GAP_BYTES = 512 << 10;

/**
 * A merged dataset (see `isUnmerged`), and the means to read its pages (Parquet files of
 * samples).
 */
export interface PageSource extends PagedDataset {
  /** The block ID, used in error messages. */
  readonly block: string;
  readonly meta: DatasetMeta;
  readonly reader: RangeReader;
  /** Bypasses all buffers. It is used to read a page again if its checksum is wrong. */
  readonly direct: RangeReader;
  /** Holds the current page, and is reset for the next. */
  readonly arena: Arena;
}

type StoredPages = Pick<PageSource, "block" | "meta" | "stored">;

/** Offsets are counted from the start of the block. */
interface WantedPage {
  readonly page: number;
  readonly offset: number;
  readonly end: number;
  readonly crc: number;
  readonly selected: Uint32Array;
}

/**
 * Yields the pages that have selected rows. Each is only valid until the next is asked for.
 * Neighboring pages are fetched in one request, and the next request is started in advance.
 *
 * @param selected - row indexes in ascending order.
 * @throws {DataLossError} if a page is corrupt in two reads.
 */
export async function* readSamplePages(
  source: PageSource,
  selected: Uint32Array,
  signal: AbortSignal,
): AsyncGenerator<SamplePage> {
  const firstSample = new Uint32Array(source.stored.rows.count + 1);
  const decode = ({ page, crc, selected }: WantedPage, bytes: Uint8Array): SamplePage => {
    if (crc32(bytes) !== crc)
      throw new DataLossError(
        `block: section is corrupt: block=${source.block} section=samples page=${page}`,
      );
    source.arena.reset();
    return decodeSamplePage({ page, bytes, selected }, source, firstSample, source.arena);
  };
  const open = async (page: WantedPage, fetched: Promise<Uint8Array>, start: number): Promise<SamplePage> => {
    throwIfAborted(signal);
    try {
      return decode(page, (await fetched).subarray(page.offset - start, page.end - start));
    } catch (error) {
      if (!(error instanceof DataLossError)) throw error;
      return decode(page, await fetchPages([page], source.direct, signal));
    }
  };
  const requests = requestsFor(wantedPages(source, selected));
  let ahead: Promise<Uint8Array> | undefined;
  for (const [index, pages] of requests.entries()) {
    const fetched = ahead ?? fetchPages(pages, source.reader, signal);
    const next = requests[index + 1];
    ahead = next && fetchPages(next, source.reader, signal);
    for (const page of pages) yield await open(page, fetched, pages[0]!.offset);
  }
}

/** Returns the reads that {@link readSamplePages} makes for these rows. */
export function extentsOfPages(source: StoredPages, selected: Uint32Array): Extent[] {
  const requests = requestsFor(wantedPages(source, selected));
  return requests.map((pages) => ({ offset: pages[0]!.offset, end: pages.at(-1)!.end }));
}

function fetchPages(
  pages: readonly WantedPage[],
  reader: RangeReader,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const { offset } = pages[0]!;
  const fetched = reader.read(offset, pages.at(-1)!.end - offset, signal);
  // Avoid an unhandled rejection if the caller stops early. Awaiting `fetched` still throws.
  fetched.catch(() => undefined);
  return fetched;
}

function wantedPages({ block, meta, stored }: StoredPages, selected: Uint32Array): WantedPage[] {
  if (selected.length === 0) return [];
  const section = sectionOf(meta, "samples", block);
  const pageOf = stored.positions.page;
  if (!pageOf) return [{ ...section, page: 0, end: section.offset + section.sizeBytes, selected }];
  const rowsByPage = [...Map.groupBy(selected, (row) => pageOf[row]!)].sort(([a], [b]) => a - b);
  return rowsByPage.map(([page, rows]) => {
    const { offset, sizeBytes, crc } = stored.pages[page]!;
    if (offset + sizeBytes > section.sizeBytes)
      throw new DataLossError(`block: page lies outside its section: block=${block} page=${page}`);
    const start = section.offset + offset;
    return { page, offset: start, end: start + sizeBytes, crc, selected: Uint32Array.from(rows) };
  });
}

function requestsFor(pages: readonly WantedPage[]): WantedPage[][] {
  const requests: WantedPage[][] = [];
  for (const page of pages) {
    const last = requests.at(-1);
    const isNear = last && page.offset - last.at(-1)!.end <= MAX_GAP_BYTES;
    if (isNear && page.end - last[0]!.offset <= REQUEST_BYTES) last.push(page);
    else requests.push([page]);
  }
  return requests;
}
