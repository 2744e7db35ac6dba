import { PAGE_VALUES, readSamplePages, type DatasetMeta, type PageSource } from "@hearth/block";
import { Arena } from "@hearth/columns";
import type { SamplePage } from "@hearth/profile";

/** The samples of a dataset with up to this many pages are decoded at once, and cached. */
export const MAX_CACHED_PAGES = 4;

/** The buffers of the latest scan, which the next one takes over. */
let spareArena: Arena | undefined;

/** Tells from its metadata that a dataset has at most {@link MAX_CACHED_PAGES} pages. */
export function hasFewPages({ sampleCount }: DatasetMeta): boolean {
  return sampleCount <= MAX_CACHED_PAGES * PAGE_VALUES;
}

/** Yields the pages with selected rows. Each is only valid until the scan goes on or ends. */
export async function* scanPages(
  source: Omit<PageSource, "arena">,
  selected: Uint32Array,
  signal: AbortSignal,
): AsyncGenerator<SamplePage> {
  const arena = spareArena ?? new Arena({ chunkBytes: 4 << 20 });
  spareArena = undefined;
  try {
    yield* readSamplePages({ ...source, arena }, selected, signal);
  } finally {
    arena.reset();
    spareArena = arena;
  }
}
