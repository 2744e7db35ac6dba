import {
  type BlockMeta,
  type Subsample,
  type DatasetMeta,
  decodeSubsamples,
  decodeBatches,
  decodeBatchRows,
  decodeNames,
  decodeProfiles,
  decodeSeriesSection,
  decodeSummedRows,
  decodeSymbols,
  decodeTotals,
  type PageSource,
  extentsOfPages,
  extentsOfSections,
  fetchPagesWithIds,
  fetchRetainedSamples,
  fetchSections,
  hasSection,
  isUnmerged,
  pageOfRetainedSamples,
  profileHashes,
  type RangeReader,
  type Section,
  type SectionKind,
  type StoredRows,
  SUMMED_INTERVALS_MS,
  type SummedKind,
  type SummedRows,
} from "@hearth/block";
import type { Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import {
  joinRows,
  joinSamples,
  type ProfileColumns,
  type RowColumns,
  type SamplePage,
} from "@hearth/profile";
import { buildSeriesIndex, type SeriesIndex } from "@hearth/labels";
import { throwIfAborted } from "@hearth/runtime";
import type { Symbols } from "@hearth/symbols";
import { unnamedBinaries, type Symbolizer, type Symbolization } from "./symbolizer.ts";
import { isFault, type KnownFaults } from "./known-faults.ts";
import type { DatasetReader } from "./leaf-fetcher.ts";
import { MAX_CACHED_PAGES, isInPages, type Pages, scanPages } from "./sample-pages.ts";
import { type Cacheable, estimateSizeBytes, type SectionCache } from "./section-cache.ts";
import { type Sampling, sizeOfSubsample } from "../subsample-choice.ts";

const SMALL_SECTIONS: ReadonlySet<SectionKind> = new Set([
  "series",
  "profiles",
  "subsamples",
  ...(Object.keys(SUMMED_INTERVALS_MS) as SummedKind[]),
  "rows",
]);

/**
 * Provides access to one dataset (one service's profiles) in a block. Its items are decoded on
 * demand and then cached. An item is a section, or a value that is derived from sections. An
 * unmerged dataset (pushed batches, stored as they arrived) looks like any other dataset: its rows
 * are sorted, and each occurs only once.
 */
export class DatasetSource {
  readonly meta: DatasetMeta;
  /** The index of this dataset's block in the request's list of blocks. */
  readonly blockPosition: number;
  /** The dataset's index within its block. */
  readonly position: number;
  /**
   * For an approximate result, set this before reading any symbols or samples. They then come from
   * the chosen subsample, a stored subset of the dataset's samples.
   */
  sampling: Sampling | undefined;
  readonly reader: DatasetReader;
  readonly #block: BlockMeta;
  readonly #cache: SectionCache;
  readonly #faults: KnownFaults;
  /** The batches of an unmerged dataset, which contain both its samples and its symbols. */
  #batches: readonly ProfileColumns[] | undefined;
  /** These are kept until `release`, because several items may be derived from them. */
  #symbols: readonly Symbols[] | undefined;
  readonly #symbolizer: Symbolizer | undefined;
  #symbolization: Symbolization | undefined;
  /** If this is set, the rows of all other pages appear to have no samples. */
  #wantedPages: readonly number[] | undefined;

  constructor(
    block: BlockMeta,
    positions: { block: number; dataset: number },
    deps: {
      reader: DatasetReader;
      cache: SectionCache;
      faults: KnownFaults;
      symbolizer?: Symbolizer | undefined;
    },
  ) {
    this.#block = block;
    this.meta = block.datasets[positions.dataset]!;
    this.blockPosition = positions.block;
    this.position = positions.dataset;
    this.#faults = deps.faults;
    this.reader = deps.reader;
    this.#cache = deps.cache;
    this.#symbolizer = deps.symbolizer;
  }

  get blockId(): string {
    return this.#block.id;
  }

  /** Is the same for all datasets of a tenant's service. */
  get serviceKey(): string {
    return `${this.meta.tenant}/${this.meta.service}`;
  }

  get isRollup(): boolean {
    return this.#block.kind.type === "rollup";
  }

  /** The size of the samples and symbols that are read. */
  get size(): Pick<DatasetMeta, "sampleCount" | "stacktraceCount"> {
    return this.sampling?.subsample ? sizeOfSubsample(this.sampling.subsample) : this.meta;
  }

  /** Frees the decoded symbols and batches. Call this once the dataset has been summed. */
  release(): void {
    this.#batches = this.#symbols = undefined;
  }

  /** Tells whether an item is cached, or is being loaded. */
  has(item: string): boolean {
    return this.#cache.has(itemKey(this.#block, this.meta, item));
  }

  /** Has those of these sections fetched in advance that the dataset has and the cache lacks. */
  request(kinds: readonly SectionKind[]): void {
    this.#request(this.#sections(kinds).filter(({ kind }) => !this.has(kind)));
  }

  requestSymbols(): void {
    this.#request(this.#symbolSections);
  }

  /** Has all that `samplePages` or `subsampledPage` will read for these rows fetched in advance. */
  async requestSamples(selected: Uint32Array, signal: AbortSignal): Promise<void> {
    const { subsample } = this.sampling ?? {};
    if (subsample) return this.#request(subsample.types.map(({ retained }) => retained));
    const stored = isUnmerged(this.meta) ? undefined : await this.#storedRows(signal);
    if (!stored || this.#cachesSamples(stored)) return this.request(["samples", "batches"]);
    const wanted = selected.filter(isInPages(stored, this.#wantedPages));
    this.reader.request(extentsOfPages({ block: this.blockId, meta: this.meta, stored }, wanted));
  }

  #request(sections: readonly Section[]): void {
    if (!this.#faults.get(this.blockId)) this.reader.request(extentsOfSections(sections));
  }

  #sections(kinds: readonly SectionKind[]): Section[] {
    return this.meta.sections.filter(({ kind }) => kinds.includes(kind));
  }

  /**
   * Identifies the debug information with which the stack traces are named, or is empty. It becomes
   * empty if symbolization fails.
   */
  get symbolizationKey(): string {
    return this.#symbolization?.key ?? "";
  }

  /** Tells whether {@link findSymbolization} can do without reading the symbols. */
  get knowsBinaries(): boolean {
    return !this.#symbolizer?.isEnabled(this.meta.tenant) || this.has(`binaries/${this.#symbolsKey}`);
  }

  /** Finds the debug information for native frames. Call this before reading any stack traces. */
  async findSymbolization(signal: AbortSignal): Promise<void> {
    const { tenant } = this.meta;
    if (!this.#symbolizer?.isEnabled(tenant)) return;
    const load = async (stop: AbortSignal): Promise<string[]> => buildIdsOf(await this.#storedSymbols(stop));
    const buildIds = await this.remember(`binaries/${this.#symbolsKey}`, load, signal);
    this.#symbolization =
      buildIds.length > 0 ? await this.#symbolizer.symbolizationFor(tenant, buildIds, signal) : undefined;
  }

  /** Tells whether {@link findIds} has ruled out all samples. */
  get lacksIds(): boolean {
    return this.#wantedPages?.length === 0;
  }

  /**
   * Restricts later reads to the pages of samples that may have an ID from each list, using the ID
   * index.
   */
  async findIds(lists: readonly (readonly Uint8Array[])[], signal: AbortSignal): Promise<void> {
    const section = this.meta.sections.find(({ kind }) => kind === "ids");
    if (!section) return;
    try {
      for (const ids of lists) {
        const read = (reader: RangeReader) => fetchPagesWithIds(section, ids, reader, signal);
        const pages = await this.#readTwice(itemKey(this.#block, this.meta, "ids"), read);
        this.#wantedPages = pages.filter((page) => this.#wantedPages?.includes(page) ?? true);
      }
    } catch (error) {
      // The table of IDs is only a shortcut, because the samples have the IDs too. We report
      // corruption only if those are unreadable as well.
      if (!isFault(error)) throw error;
    }
  }

  async series(signal: AbortSignal): Promise<SeriesIndex> {
    if (isUnmerged(this.meta)) return (await this.#batchRows(signal)).index;
    return this.#item(
      "series",
      ["series"],
      (sections) => decodeSeriesSection(sections.get("series")!),
      signal,
    );
  }

  async rows(signal: AbortSignal): Promise<RowColumns> {
    return (await (isUnmerged(this.meta) ? this.#batchRows(signal) : this.#storedRows(signal))).rows;
  }

  /** Like {@link rows}, but cheaper. The rows may lack their periods and numbers of samples. */
  totals(signal: AbortSignal): Promise<RowColumns> {
    if (isUnmerged(this.meta) || this.has("profiles")) return this.rows(signal);
    const decode = (sections: Sections) => decodeTotals(sections.get("profiles")!, this.meta.seriesCount);
    return this.#item("totals", ["profiles"], decode, signal);
  }

  sums(kind: SummedKind, signal: AbortSignal): Promise<SummedRows> {
    const place = { kind, minTimeMs: this.meta.minTimeMs };
    return this.#item(kind, [kind], (sections) => decodeSummedRows(sections.get(kind)!, place), signal);
  }

  /** Returns a short hash of each profile, to find copies from retried pushes in other datasets. */
  async hashes(signal: AbortSignal): Promise<Float64Array> {
    if (hasSection(this.meta, "minutes")) return (await this.sums("minutes", signal)).hashes;
    return this.remember("hashes", async (stop) => profileHashes(await this.rows(stop)), signal);
  }

  async subsamples(signal: AbortSignal): Promise<readonly Subsample[]> {
    if (!hasSection(this.meta, "subsamples")) return [];
    return this.#item(
      "subsamples",
      ["subsamples"],
      (sections) => decodeSubsamples(sections.get("subsamples")!, this.meta, this.blockId),
      signal,
    );
  }

  /** Returns the samples that a subsample has of the selected rows. */
  async subsampledPage(
    subsample: Subsample,
    { rows, selected }: Omit<SamplePage, "samples">,
    memory: Memory,
    signal: AbortSignal,
  ): Promise<SamplePage> {
    // Hiding eBPF profiles that duplicate those of an SDK or the scraper may have reduced the
    // totals of a rollup's rows, but the subsample was drawn from the stored totals. So we read it
    // with those, and then scale `frameless` (the value of a row's samples without frames) down to
    // match.
    const stored = this.isRollup ? (await this.sums("hours", signal)).rows : rows;
    const read = (reader: RangeReader) =>
      fetchRetainedSamples(subsample, { rows: stored, reader, block: this.blockId, memory }, signal);
    const retained = await this.#readTwice(itemKey(this.#block, this.meta, "retained"), read);
    for (const row of stored === rows ? [] : selected)
      retained.frameless[row] &&= Math.round(
        retained.frameless[row] * (rows.total.low[row]! / stored.total.low[row]!),
      );
    return pageOfRetainedSamples(retained, rows, selected, memory);
  }

  async #batchRows(signal: AbortSignal): Promise<{ index: SeriesIndex; rows: RowColumns }> {
    const decode = (sections: Sections): { index: SeriesIndex; rows: RowColumns } => {
      const { series, rows } = joinRows(decodeBatchRows(sections.get("rows")!, this.meta));
      return { index: buildSeriesIndex(series), rows };
    };
    return this.#item("rows", ["rows"], decode, signal);
  }

  async #storedRows(signal: AbortSignal): Promise<StoredRows> {
    const counts = { series: this.meta.seriesCount, samples: this.meta.sampleCount };
    return this.#item(
      "profiles",
      ["profiles"],
      (sections) => decodeProfiles(sections.get("profiles")!, counts),
      signal,
    );
  }

  /**
   * Fetches the samples of a small dataset now, and those of a large one while they are iterated.
   * A page is decoded when it is asked for, and is only valid until the next one is.
   *
   * @param decoding.stacktraceCount - is used to validate the samples.
   */
  async samplePages(
    selected: Uint32Array,
    decoding: Pick<PageSource, "stacktraceCount" | "ignoresSpans">,
    signal: AbortSignal,
  ): Promise<Pages<SamplePage>> {
    if (isUnmerged(this.meta)) {
      const rows = await this.rows(signal);
      return [{ rows, selected, samples: await this.#fromBatches("batches", joinSamples, signal) }];
    }
    const stored = await this.#storedRows(signal);
    const wanted = this.#wantedPages;
    const reader = this.#cachesSamples(stored) ? await this.#cachedSamples(signal) : this.reader;
    const source = { block: this.blockId, meta: this.meta, stored, ...decoding };
    return scanPages({ ...source, reader, direct: this.reader.direct, wanted }, selected, signal);
  }

  #cachesSamples({ pages }: StoredRows): boolean {
    return !this.lacksIds && pages.length <= (this.#wantedPages ? 1 : MAX_CACHED_PAGES);
  }

  /**
   * Caches the samples still encoded. Decoded, they would take most of the cache, and two thirds of
   * them are never read a second time.
   */
  async #cachedSamples(signal: AbortSignal): Promise<RangeReader> {
    const bytes = await this.#item("samples", ["samples"], (sections) => sections.get("samples")!, signal);
    const start = this.meta.sections.find(({ kind }) => kind === "samples")!.offset;
    return { read: async (offset, length) => bytes.subarray(offset - start, offset - start + length) };
  }

  /** Returns the symbols, without caching them. An unmerged dataset has one set per batch. */
  async symbols(signal: AbortSignal, memory?: Memory): Promise<readonly Symbols[]> {
    await this.#storedSymbols(signal, memory);
    return this.#symbolizedIfPossible((symbolization) => this.#symbolized(symbolization, signal), signal);
  }

  /** Returns an item that is derived from the {@link symbols}, and caches it. */
  fromSymbols<T>(item: string, derive: (all: readonly Symbols[]) => T, signal: AbortSignal): Promise<T> {
    return this.#symbolizedIfPossible((symbolization) => {
      const load = async (stop: AbortSignal): Promise<T> =>
        derive(await this.#symbolized(symbolization, stop));
      return this.remember(this.#derivedItem(item), load, signal, true);
    }, signal);
  }

  /** Returns a cached value that belongs to this dataset, and loads it first if necessary. */
  remember<T>(
    item: string,
    load: (signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
    isBulk = false,
  ): Promise<T> {
    const measured = async (stop: AbortSignal): Promise<Cacheable<T>> => {
      const value = await load(stop);
      return { value, sizeBytes: estimateSizeBytes(value), isBulk, level: this.#block.kind.storedLevel };
    };
    return this.#cache.get(itemKey(this.#block, this.meta, item), measured, signal);
  }

  /** Tells whether {@link fromSymbols} has this item without reading anything. */
  hasFromSymbols(item: string): boolean {
    return this.knowsBinaries && this.has(this.#derivedItem(item));
  }

  #derivedItem(item: string): string {
    return `${item}/${this.#symbolsKey}/${this.symbolizationKey}`;
  }

  /** If native frames cannot be named, they keep their addresses. */
  async #symbolizedIfPossible<T>(
    read: (symbolization: Symbolization | undefined) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    try {
      return await read(this.#symbolization);
    } catch (error) {
      throwIfAborted(signal);
      if (!(error instanceof SymbolizationError)) throw error;
      this.#symbolizer?.reportFailure(error.cause);
      return read((this.#symbolization = undefined));
    }
  }

  async #symbolized(
    symbolization: Symbolization | undefined,
    signal: AbortSignal,
  ): Promise<readonly Symbols[]> {
    return symbolizeAll(await this.#storedSymbols(signal), symbolization, signal);
  }

  async #storedSymbols(signal: AbortSignal, memory?: Memory): Promise<readonly Symbols[]> {
    const decode = (sections: Sections): readonly Symbols[] => {
      if (!isUnmerged(this.meta))
        return [decodeSymbols(sections.get("symbols")!, decodeNames(sections.get("names")!), memory)];
      this.#batches = decodeBatches(sections.get("batches")!, this.meta);
      return this.#batches.map(({ symbols }) => symbols);
    };
    const meta = { ...this.meta, sections: this.#symbolSections };
    const kinds: SectionKind[] = isUnmerged(this.meta) ? ["batches"] : ["names", "symbols"];
    const read = async (reader: RangeReader) =>
      decode(await fetchSections(meta, kinds, { reader, block: this.blockId }, signal));
    return (this.#symbols ??= await this.#readTwice(
      itemKey(this.#block, meta, `symbols/${this.#symbolsKey}`),
      read,
    ));
  }

  get #symbolSections(): readonly Section[] {
    return this.sampling?.subsample?.symbols ?? this.#sections(["names", "symbols", "batches"]);
  }

  /** Distinguishes the symbols of the dataset and of each subsample in cache keys. */
  get #symbolsKey(): number {
    return this.sampling?.subsample?.symbols[0]!.offset ?? 0;
  }

  async #fromBatches<T>(
    item: string,
    derive: (batches: readonly ProfileColumns[]) => T,
    signal: AbortSignal,
  ): Promise<T> {
    const known = this.#batches;
    if (known) return this.#item(item, [], () => derive(known), signal);
    const decode = (sections: Sections): T =>
      derive((this.#batches = decodeBatches(sections.get("batches")!, this.meta)));
    return this.#item(item, ["batches"], decode, signal);
  }

  async #item<T>(
    item: string,
    kinds: readonly SectionKind[],
    decode: Decoder<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const key = itemKey(this.#block, this.meta, item);
    const isBulk = !kinds.some((kind) => SMALL_SECTIONS.has(kind));
    return this.remember(item, (stop) => this.#read(key, kinds, decode, stop), signal, isBulk);
  }

  #read<T>(key: string, kinds: readonly SectionKind[], decode: Decoder<T>, signal: AbortSignal): Promise<T> {
    return this.#readTwice(key, async (reader) =>
      decode(await fetchSections(this.meta, kinds, { reader, block: this.blockId }, signal), signal),
    );
  }

  /**
   * Reads one item of the dataset. If the data appears to be corrupt, we fetch it once more
   * directly from object storage, in case our copy is corrupt but the stored object is intact.
   */
  async #readTwice<T>(key: string, read: (reader: RangeReader) => Promise<T>): Promise<T> {
    const fault = this.#faults.get(key) ?? this.#faults.get(this.blockId);
    if (fault) throw fault;
    try {
      return await read(this.reader);
    } catch (error) {
      if (!(error instanceof DataLossError)) throw error;
    }
    try {
      return await read(this.reader.direct);
    } catch (error) {
      if (error instanceof DataLossError) this.#faults.remember(key, error);
      throw error;
    }
  }
}

/**
 * Returns the cache key for one item of a dataset.
 *
 * @param item - the name of the item. An item that consists of a single section is named after the
 *   section's kind.
 */
export function itemKey({ id }: Pick<BlockMeta, "id">, { offset }: DatasetMeta, item: string): string {
  return `${id}/${offset}/${item}`;
}

type Sections = ReadonlyMap<SectionKind, Uint8Array>;
type Decoder<T> = (sections: Sections, signal: AbortSignal) => T | Promise<T>;

/** Wraps an error in reading debug information, so that it isn't mistaken for a corrupt block. */
class SymbolizationError extends Error {}

async function symbolizeAll(
  all: readonly Symbols[],
  symbolization: Symbolization | undefined,
  signal: AbortSignal,
): Promise<readonly Symbols[]> {
  if (!symbolization) return all;
  const named: Symbols[] = [];
  try {
    for (const symbols of all) named.push(await symbolization.apply(symbols, signal));
  } catch (cause) {
    throw new SymbolizationError("", { cause });
  }
  return named;
}

/** Returns the build IDs of the binaries that have unnamed frames, in sorted order. */
function buildIdsOf(all: readonly Symbols[]): string[] {
  return [...new Set(all.flatMap((symbols) => [...unnamedBinaries(symbols).values()]))].sort();
}
