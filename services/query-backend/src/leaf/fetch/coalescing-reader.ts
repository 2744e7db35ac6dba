import {
  type BlockMeta,
  type DatasetMeta,
  hasSection,
  INDEXED_LABELS,
  isUnmerged,
  type RangeReader,
  type Section,
  type SectionKind,
} from "@hearth/block";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { LeafRequest } from "../leaf-request.ts";
import { type Needs, readsSamples } from "../selection.ts";
import { hasFewPages } from "./sample-pages.ts";
import { SharedLoads } from "./shared-loads.ts";

/** A byte range of an object that is fetched in one request, usually for several sections. */
export interface Extent {
  readonly offset: number;
  readonly end: number;
}

/** Sections that are further apart than this are fetched in separate requests. */
const MAX_GAP_BYTES = 64 * 1024;
/** The maximum size of a request for several sections. A single section may be larger. */
const MAX_RANGE_BYTES = 512 * 1024;
/**
 * The memory that a leaf (one backend's share of a query) may use to buffer the ranges fetched from
 * all its blocks.
 */
const MAX_BUFFERED_BYTES = 16 * 1024 * 1024;

/** Tracks how much memory a query leaf has left for buffering the byte ranges that it fetches. */
export class BufferBudget {
  readonly #totalBytes: number;
  #leftBytes: number;

  constructor(totalBytes = MAX_BUFFERED_BYTES) {
    this.#totalBytes = totalBytes;
    this.#leftBytes = totalBytes;
  }

  get isHalfFree(): boolean {
    return 2 * this.#leftBytes > this.#totalBytes;
  }

  /** Reserves `bytes`, or returns false and reserves nothing if too little is left. */
  take(bytes: number): boolean {
    if (bytes > this.#leftBytes) return false;
    this.#leftBytes -= bytes;
    return true;
  }

  release(bytes: number): void {
    this.#leftBytes += bytes;
  }
}

/** Coalesces nearby sections into ranges, and returns them sorted by offset. */
export function coalesce(
  sections: readonly { readonly offset: number; readonly sizeBytes: number }[],
): Extent[] {
  const ranges: Extent[] = [];
  for (const { offset, sizeBytes } of sections.toSorted((a, b) => a.offset - b.offset)) {
    const last = ranges.at(-1);
    const end = offset + sizeBytes;
    const isNear =
      last !== undefined && offset - last.end <= MAX_GAP_BYTES && end - last.offset <= MAX_RANGE_BYTES;
    if (isNear) ranges[ranges.length - 1] = { offset: last.offset, end };
    else ranges.push({ offset, end });
  }
  return ranges;
}

/**
 * Reads the sections of a block using as few object storage requests as possible.
 *
 * Callers ask for sections one at a time, because each section determines whether the next is
 * needed. Sending a request for every section would be expensive: a round trip takes about ten
 * milliseconds, which is long enough to transfer half a megabyte. The first read therefore fetches
 * and buffers a whole range of neighboring sections, and later reads are served from that buffer.
 */
export class CoalescingReader implements RangeReader {
  readonly #reader: RangeReader;
  readonly #wantedRanges: () => readonly Extent[];
  readonly #budget: BufferBudget;
  readonly #buffers = new Map<Extent, Uint8Array>();
  readonly #loads = new SharedLoads<Extent, Uint8Array | undefined>();
  #ranges: readonly Extent[] | undefined;
  #isPrefetched = false;
  #fetchedBytes = 0;

  /** @param wantedRanges - is called on the first read, to predict the ranges of all reads. */
  constructor(reader: RangeReader, wantedRanges: () => readonly Extent[], budget: BufferBudget) {
    this.#reader = reader;
    this.#wantedRanges = wantedRanges;
    this.#budget = budget;
  }

  /** The number of bytes requested from object storage so far. */
  get fetchedBytes(): number {
    return this.#fetchedBytes;
  }

  /** A reader that bypasses the buffers and always fetches from object storage. */
  readonly direct: RangeReader = { read: (offset, length, signal) => this.#fetch(offset, length, signal) };

  async read(offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> {
    this.#ranges ??= this.#wantedRanges();
    const range = this.#ranges.find((one) => one.offset <= offset && offset + length <= one.end);
    const isWhole = range?.offset === offset && range.end === offset + length;
    if (!range || (isWhole && !this.#isPrefetched)) return this.#fetch(offset, length, signal);
    const bytes = this.#buffers.get(range) ?? (await this.#load(range, signal));
    // Return a copy rather than a view. The decoded data may end up in the cache, where a view
    // would keep the entire fetched buffer alive.
    return bytes
      ? new Uint8Array(bytes.subarray(offset - range.offset, offset - range.offset + length))
      : this.#fetch(offset, length, signal);
  }

  /**
   * Starts to fetch the small ranges before they are needed, as long as half of the budget is left
   * for reads that are needed now. Errors are ignored, because a later read will meet them again.
   */
  prefetch(signal: AbortSignal): void {
    this.#ranges ??= this.#wantedRanges();
    this.#isPrefetched = true;
    for (const range of this.#ranges) {
      if (range.end - range.offset > MAX_RANGE_BYTES || !this.#budget.isHalfFree) return;
      this.#load(range, signal).catch(() => undefined);
    }
  }

  /** Frees every buffered range that ends at or before `offset`. */
  release(offset: number): void {
    for (const [range, { length }] of this.#buffers) {
      if (range.end > offset) continue;
      this.#budget.release(length);
      this.#buffers.delete(range);
    }
  }

  #load(range: Extent, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#loads.get(range, (loadSignal) => this.#buffer(range, loadSignal), signal);
  }

  /** Fetches and buffers a range. Returns undefined at once if it exceeds the budget. */
  async #buffer(range: Extent, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const sizeBytes = range.end - range.offset;
    if (!this.#budget.take(sizeBytes)) return undefined;
    try {
      const bytes = await this.#fetch(range.offset, sizeBytes, signal);
      this.#buffers.set(range, bytes);
      return bytes;
    } catch (error) {
      this.#budget.release(sizeBytes);
      throw error;
    }
  }

  #fetch(offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> {
    this.#fetchedBytes += length;
    return this.#reader.read(offset, length, signal);
  }
}

export interface RangeRequest extends Pick<LeafRequest, "matchers" | "downsampling" | "proration"> {
  readonly needs: Needs;
}

/**
 * Predicts which byte ranges of a block the query will read. Unless every dataset is likely to have
 * a matching series, the series sections are fetched separately. That way, we can skip the other
 * sections when no series matches.
 *
 * @param isKnown - returns whether a section is already cached, or will not be read.
 */
export function wantedRanges(
  { datasets }: Pick<BlockMeta, "datasets">,
  request: RangeRequest,
  isKnown: (dataset: DatasetMeta, section: Section) => boolean,
): Extent[] {
  const wanted = datasets.flatMap((dataset) => {
    const kinds = wantedKinds(dataset, request);
    return dataset.sections.filter((section) => kinds.has(section.kind) && !isKnown(dataset, section));
  });
  // A matcher that accepts a missing label only excludes some values, so it rarely excludes all.
  const selecting = request.matchers.filter((matcher) => !matcher.matches(""));
  if (mustMatch({ ...request, matchers: selecting })) return coalesce(wanted);
  const isSeries = ({ kind }: Section): boolean => kind === "series";
  return [...coalesce(wanted.filter(isSeries)), ...coalesce(wanted.filter((section) => !isSeries(section)))];
}

/**
 * Returns whether every dataset is guaranteed to have a matching series. This is the case when the
 * matchers only use indexed labels, because the metastore has already filtered the datasets by
 * those labels.
 */
function mustMatch({ matchers }: RangeRequest): boolean {
  return matchers.every(({ name }) => INDEXED_LABELS.includes(name));
}

function wantedKinds(
  dataset: DatasetMeta,
  { needs, downsampling, proration }: RangeRequest,
): ReadonlySet<SectionKind> {
  // A dataset well before the range is read in case a profile lasts into it. Its rows usually show
  // that none does, and then no samples are needed.
  const isOutside = proration && dataset.maxTimeMs < proration.startMs - MINUTE_MS;
  const readsStacks = readsSamples(needs) && !isOutside;
  // An unmerged dataset (pushes that have not been compacted) is small, so we fetch it at once
  // instead of its series first.
  if (isUnmerged(dataset)) return new Set(readsStacks ? ["rows", "batches"] : ["rows"]);
  const kinds = new Set<SectionKind>(["series"]);
  if (downsampling?.minutes && hasSection(dataset, "minutes")) return new Set(["minutes"]);
  if (!needs.rows) return kinds;
  kinds.add("profiles").add("hours");
  if (isOutside) return kinds;
  if (downsampling?.maxSamplingInterval && hasSection(dataset, "subsamples")) return kinds.add("subsamples");
  if (needs.ids && hasSection(dataset, "ids")) return kinds;
  if (readsStacks && hasFewPages(dataset)) kinds.add("samples");
  if (needs.calls || needs.symbols) kinds.add("names").add("symbols");
  return kinds;
}
