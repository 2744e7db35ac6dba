import {
  NO_SAMPLES,
  PAGE_VALUES,
  readSamplePages,
  type DatasetMeta,
  type PageSource,
  type StoredRows,
} from "@hearth/block";
import { Arena } from "@hearth/columns";
import type { SamplePage } from "@hearth/profile";

/** The samples of a dataset with up to this many pages are fetched at once, and cached. */
export const MAX_CACHED_PAGES = 4;

export type Pages<Page> = Iterable<Page> | AsyncIterable<Page>;

/** The buffers of the latest scan, kept for the next one to reuse. */
let spareArena: Arena | undefined;

/** Tells from its metadata that a dataset has at most {@link MAX_CACHED_PAGES} pages. */
export function hasFewPages({ sampleCount }: DatasetMeta): boolean {
  return sampleCount <= MAX_CACHED_PAGES * PAGE_VALUES;
}

/** Returns a test of whether a row's samples lie in one of `pages`. Undefined stands for all. */
export function isInPages(
  { positions }: StoredRows,
  pages: readonly number[] | undefined,
): (row: number) => boolean {
  const wanted = pages && new Set(pages);
  return (row) => wanted?.has(positions.page?.[row] ?? 0) ?? true;
}

/**
 * Yields the pages with selected rows. Each is only valid until the scan goes on or ends.
 *
 * @param source.wanted - the numbers of the pages to read, or undefined for all. The rows of other
 *   pages appear to have no samples.
 */
export async function* scanPages(
  source: Omit<PageSource, "arena"> & { readonly wanted: readonly number[] | undefined },
  selected: Uint32Array,
  signal: AbortSignal,
): AsyncGenerator<SamplePage> {
  if (source.wanted) {
    const { stored } = source;
    const isWanted = isInPages(stored, source.wanted);
    const rows = { ...stored.rows, firstSample: new Uint32Array(stored.rows.count + 1) };
    yield { rows, selected: selected.filter((row) => !isWanted(row)), samples: NO_SAMPLES };
    selected = selected.filter(isWanted);
  }
  const arena = spareArena ?? new Arena({ chunkBytes: 4 << 20 });
  spareArena = undefined;
  try {
    yield* readSamplePages({ ...source, arena }, selected, signal);
  } finally {
    arena.reset();
    spareArena = arena;
  }
}
