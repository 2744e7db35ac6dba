import {
  callTreeOf,
  decodeLogBatches,
  decodeLogRows,
  decodeNames,
  decodeProfiles,
  decodeRollups,
  decodeSamples,
  decodeSeriesSection,
  decodeSummary,
  decodeSummaryHead,
  decodeSymbols,
  decodeTree,
  fetchParts,
  fetchSections,
  hasSection,
  isLog,
  type BlockMeta,
  type DatasetCallTree,
  type DatasetMeta,
  type DatasetRollups,
  type RangeReader,
  type SectionKind,
  type StoredRows,
  type StoredSection,
  type Summary,
  type SummaryHead,
  type SummaryPage,
  summaryParts,
  type SummedType,
} from "@hearth/block";
import { Arena } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import {
  joinRows,
  joinSamples,
  type ProfileColumns,
  type RowColumns,
  type SampleColumns,
  type SamplePage,
} from "@hearth/profile";
import { buildSeriesIndex, type SeriesIndex } from "@hearth/labels";
import { throwIfAborted } from "@hearth/runtime";
import type { StringColumn, Symbols } from "@hearth/symbols";
import { unnamedBinaries, type FrameNamer, type FrameNaming } from "./frame-naming.ts";
import type { KnownFaults } from "./known-faults.ts";
import type { RunReader } from "./run-reader.ts";
import { MAX_CACHED_PAGES, scanPages } from "./sample-pages.ts";
import type { Cacheable, SectionCache } from "./section-cache.ts";
import type { SharedSymbols } from "./shared-symbols.ts";
import type { SharedTree } from "./shared-tree.ts";

const SMALL_SECTIONS: ReadonlySet<SectionKind> = new Set(["series", "profiles", "rollup", "summary", "rows"]);
/** The top of a summary is cached up to this compressed size. Whole ones would displace the tops. */
const MAX_CACHED_SUMMARY_BYTES = 1 << 20;

/** Memory for call trees that are only built in order to be merged into the shared tree. */
const treeArena = new Arena({ keptBytes: 1 << 20 });

/**
 * Provides access to one dataset in a block. Each part of the dataset is decoded on demand and then
 * cached. A log looks like any other dataset: its rows are sorted, and each occurs only once.
 */
export class DatasetSource {
  readonly meta: DatasetMeta;
  /** The index of this dataset's block in the request's list of blocks. */
  readonly blockPosition: number;
  /** The dataset's index within its block. */
  readonly position: number;
  readonly #block: BlockMeta;
  readonly #reader: RunReader;
  readonly #cache: SectionCache;
  readonly #faults: KnownFaults;
  /** The batches of a log, from which both its samples and its stack traces are taken. */
  #batches: readonly ProfileColumns[] | undefined;
  /** These are kept until `release`, because several parts may be derived from them. */
  #names: StringColumn | undefined;
  #symbols: readonly Symbols[] | undefined;
  readonly #namer: FrameNamer | undefined;
  #naming: FrameNaming | undefined;

  /**
   * Creates a source for the dataset at index `positions.dataset` in `block`.
   *
   * @param deps.reader - the block's reader, which is shared by all datasets in the block.
   */
  constructor(
    block: BlockMeta,
    positions: { block: number; dataset: number },
    deps: { reader: RunReader; cache: SectionCache; faults: KnownFaults; namer?: FrameNamer | undefined },
  ) {
    this.#block = block;
    this.meta = block.datasets[positions.dataset]!;
    this.blockPosition = positions.block;
    this.position = positions.dataset;
    this.#faults = deps.faults;
    this.#reader = deps.reader;
    this.#cache = deps.cache;
    this.#namer = deps.namer;
  }

  get blockId(): string {
    return this.#block.id;
  }

  /** The shard that the dataset's block belongs to. */
  get shard(): number {
    return this.#block.shard;
  }

  /**
   * Frees the read buffers for this dataset and for all earlier datasets in the block. Call this
   * once you have finished reading those datasets.
   */
  release(): void {
    this.#batches = this.#names = this.#symbols = undefined;
    this.#reader.release(this.meta.offset + this.meta.sizeBytes);
  }

  /**
   * Identifies the debug information with which the stack traces are named, or is empty. It becomes
   * empty if naming them fails.
   */
  get namingKey(): string {
    return this.#naming?.key ?? "";
  }

  /** Finds the debug information for native frames. Call this before reading any stack traces. */
  async findNaming(signal: AbortSignal): Promise<void> {
    const { tenant } = this.meta;
    // A dataset is stored with a tree only if all of its frames have names.
    if (!this.#namer?.isEnabled(tenant) || hasSection(this.meta, "tree")) return;
    const key = partKey(this.#block, this.meta, "binaries");
    const load = async (stop: AbortSignal): Promise<Cacheable<string[]>> => {
      const value = await this.#readBuildIds(key, stop);
      return { value, sizeBytes: estimateSizeBytes(value), isBulk: false, level: this.#block.level };
    };
    const buildIds = await this.#cache.get(key, load, signal);
    if (buildIds.length > 0) this.#naming = await this.#namer.namingFor(tenant, buildIds, signal);
  }

  /** Returns the build IDs of the binaries that have unnamed frames, in sorted order. */
  async #readBuildIds(key: string, signal: AbortSignal): Promise<string[]> {
    const all = await this.#read(key, this.#symbolKinds(), (sections) => this.#symbolsIn(sections), signal);
    return [...new Set(all.flatMap((symbols) => [...unnamedBinaries(symbols).values()]))].sort();
  }

  async series(signal: AbortSignal): Promise<SeriesIndex> {
    if (isLog(this.meta)) return (await this.#logRows(signal)).index;
    return this.#part(
      "series",
      ["series"],
      (sections) => decodeSeriesSection(sections.get("series")!),
      signal,
    );
  }

  async rows(signal: AbortSignal): Promise<RowColumns> {
    return (await (isLog(this.meta) ? this.#logRows(signal) : this.#storedRows(signal))).rows;
  }

  async summaryHead(signal: AbortSignal): Promise<SummaryHead> {
    return this.#part(
      "summary",
      ["summary"],
      (sections) => decodeSummaryHead(sections.get("summary")!),
      signal,
    );
  }

  /** Decodes the frames and the first pages of a summary. They are cached as they are stored. */
  async summary(type: SummedType, pages: readonly SummaryPage[], signal: AbortSignal): Promise<Summary> {
    const { id, level } = this.#block;
    const key = partKey(this.#block, this.meta, `sums/${pages.at(-1)!.offset}`);
    const known = this.#cache.find(key) as readonly StoredSection[] | undefined;
    if (known) return decodeSummary(known, type, id);
    return this.#readTwice(key, async (reader) => {
      const value = await fetchParts(summaryParts(this.meta, pages, id), reader, signal);
      const summary = decodeSummary(value, type, id);
      const buffers = new Set(value.map(({ stored }) => stored.buffer));
      const sizeBytes = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0);
      if (sizeBytes <= MAX_CACHED_SUMMARY_BYTES)
        this.#cache.set(key, { value, sizeBytes, isBulk: true, level });
      return summary;
    });
  }

  async #logRows(signal: AbortSignal): Promise<{ index: SeriesIndex; rows: RowColumns }> {
    const decode = (sections: Sections): { index: SeriesIndex; rows: RowColumns } => {
      const { series, rows } = joinRows(decodeLogRows(sections.get("rows")!, this.meta));
      return { index: buildSeriesIndex(series), rows };
    };
    return this.#part("rows", ["rows"], decode, signal);
  }

  async #storedRows(signal: AbortSignal): Promise<StoredRows> {
    const counts = { series: this.meta.seriesCount, samples: this.meta.sampleCount };
    return this.#part(
      "profiles",
      ["profiles"],
      (sections) => decodeProfiles(sections.get("profiles")!, counts),
      signal,
    );
  }

  /** Yields the samples of the selected rows. A page is only valid until the next is asked for. */
  async *samplePages(
    selected: Uint32Array,
    stacktraceCount: number,
    signal: AbortSignal,
  ): AsyncGenerator<SamplePage> {
    const stored = isLog(this.meta) ? undefined : await this.#storedRows(signal);
    if (stored && stored.pages.length > MAX_CACHED_PAGES) {
      const readers = { reader: this.#reader, direct: this.#reader.direct };
      yield* scanPages(
        { block: this.blockId, meta: this.meta, stored, stacktraceCount, ...readers },
        selected,
        signal,
      );
    } else {
      const rows = stored?.rows ?? (await this.rows(signal));
      yield { rows, selected, samples: await this.samples(stacktraceCount, signal) };
    }
  }

  /**
   * Returns the dataset's samples.
   *
   * @param stacktraces - the number of stack traces in the dataset, which is used to validate the
   *   samples.
   */
  async samples(stacktraces: number, signal: AbortSignal): Promise<SampleColumns> {
    if (isLog(this.meta)) return this.#fromBatches("batches", joinSamples, signal);
    const stored = await this.#storedRows(signal);
    return this.#part(
      "samples",
      ["samples"],
      (sections) => decodeSamples(sections.get("samples")!, { stored, stacktraceCount: stacktraces }),
      signal,
    );
  }

  /**
   * Returns the dataset's precomputed sums for the given profile types, or undefined if any of the
   * types has no rollup.
   */
  async rollups(profileTypes: readonly string[], signal: AbortSignal): Promise<DatasetRollups | undefined> {
    const decode = (sections: Sections): DatasetRollups | undefined =>
      decodeRollups(sections.get("rollup")!, profileTypes);
    return this.#part(`rollup/${profileTypes.join("/")}`, ["rollup"], decode, signal);
  }

  /**
   * Returns the dataset's own call trees: one for each batch of a log, and otherwise just one. They
   * are needed only for queries that filter by call site. Other queries should use {@link nodes}.
   */
  async trees(signal: AbortSignal): Promise<readonly DatasetCallTree[]> {
    if (this.#usesStoredTree) return this.#fromTree("tree", (tree) => [tree], signal);
    return this.#fromSymbols("tree", (all) => all.map((symbols) => callTreeOf(symbols)), signal);
  }

  /**
   * Returns an array that maps each of the dataset's stack traces to its node in the shared tree.
   * We cache this mapping rather than the dataset's own tree, which is much larger.
   */
  async nodes(shared: SharedTree, signal: AbortSignal): Promise<Uint32Array> {
    const part = `nodes/${shared.id}`;
    if (this.#usesStoredTree) return this.#fromTree(part, (tree) => sharedNodes(tree, shared), signal);
    const nodesOf = (symbols: Symbols): Uint32Array => {
      treeArena.reset();
      return sharedNodes(callTreeOf(symbols, treeArena), shared);
    };
    return this.#fromSymbols(part, (all) => concatenate(all.map(nodesOf)), signal);
  }

  /**
   * Returns an array that maps each of the dataset's stack traces to its index in the shared symbol
   * table. We cache this mapping rather than the dataset's own symbols.
   */
  async stacktraces(shared: SharedSymbols, signal: AbortSignal): Promise<Uint32Array> {
    const merge = (all: readonly Symbols[]): Uint32Array =>
      concatenate(all.map((symbols) => shared.merge(symbols)));
    return this.#fromSymbols(`stacktraces/${shared.id}`, merge, signal);
  }

  get #usesStoredTree(): boolean {
    return !this.#naming && hasSection(this.meta, "tree");
  }

  #fromTree<T>(part: string, take: (tree: DatasetCallTree) => T, signal: AbortSignal): Promise<T> {
    const names = this.#names;
    const decode = (sections: Sections): T =>
      take(decodeTree(sections.get("tree")!, names ?? this.#namesIn(sections)));
    return this.#part(part, this.#missing(["names", "tree"]), decode, signal);
  }

  /**
   * Returns a part that is derived from the symbols, of which a log has one set for each batch. If
   * their native frames cannot be named, they keep their addresses.
   */
  async #fromSymbols<T>(part: string, take: (all: readonly Symbols[]) => T, signal: AbortSignal): Promise<T> {
    const naming = this.#naming;
    const kinds = this.#symbolKinds();
    const known = this.#symbols;
    const symbolsIn = (sections: Sections): readonly Symbols[] => known ?? this.#symbolsIn(sections);
    if (!naming) return this.#part(part, kinds, (sections) => take(symbolsIn(sections)), signal);
    const decode = async (sections: Sections, stop: AbortSignal): Promise<T> => {
      const named: Symbols[] = [];
      for (const symbols of symbolsIn(sections))
        named.push(
          await naming
            .apply(symbols, stop)
            .catch((cause: unknown) => Promise.reject(new NamingError("", { cause }))),
        );
      return take(named);
    };
    try {
      return await this.#part(`${part}/${naming.key}`, kinds, decode, signal);
    } catch (error) {
      throwIfAborted(signal);
      if (!(error instanceof NamingError)) throw error;
      this.#namer?.reportFailure(error.cause);
      this.#naming = undefined;
      return this.#fromSymbols(part, take, signal);
    }
  }

  /** The sections that `#symbolsIn` needs. */
  #symbolKinds(): readonly SectionKind[] {
    if (this.#symbols) return [];
    return isLog(this.meta) ? ["batches"] : ["names", "symbols"];
  }

  #symbolsIn(sections: Sections): readonly Symbols[] {
    if (sections.has("batches")) {
      this.#batches = decodeLogBatches(sections.get("batches")!, this.meta);
      this.#symbols = this.#batches.map(({ symbols }) => symbols);
    } else if (sections.has("symbols"))
      this.#symbols = [decodeSymbols(sections.get("symbols")!, this.#namesIn(sections))];
    return this.#symbols!;
  }

  #missing(kinds: readonly SectionKind[]): readonly SectionKind[] {
    return this.#names ? kinds.filter((kind) => kind !== "names") : kinds;
  }

  #namesIn(sections: Sections): StringColumn {
    return (this.#names ??= decodeNames(sections.get("names")!));
  }

  async #fromBatches<T>(
    part: string,
    take: (batches: readonly ProfileColumns[]) => T,
    signal: AbortSignal,
  ): Promise<T> {
    const known = this.#batches;
    if (known) return this.#part(part, [], () => take(known), signal);
    const decode = (sections: Sections): T =>
      take((this.#batches = decodeLogBatches(sections.get("batches")!, this.meta)));
    return this.#part(part, ["batches"], decode, signal);
  }

  async #part<T>(
    part: string,
    kinds: readonly SectionKind[],
    decode: Decoder<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const key = partKey(this.#block, this.meta, part);
    const load = async (loadSignal: AbortSignal): Promise<Cacheable<T>> => {
      const value = await this.#read(key, kinds, decode, loadSignal);
      const isBulk = !kinds.some((kind) => SMALL_SECTIONS.has(kind));
      return { value, sizeBytes: estimateSizeBytes(value), isBulk, level: this.#block.level };
    };
    return this.#cache.get(key, load, signal);
  }

  #read<T>(key: string, kinds: readonly SectionKind[], decode: Decoder<T>, signal: AbortSignal): Promise<T> {
    return this.#readTwice(key, async (reader) =>
      decode(await fetchSections(this.meta, kinds, { reader, block: this.blockId }, signal), signal),
    );
  }

  /**
   * Reads one part of the dataset. If the data appears to be damaged, we fetch it once more
   * directly from object storage, in case our copy is corrupt but the stored object is intact.
   */
  async #readTwice<T>(key: string, read: (reader: RangeReader) => Promise<T>): Promise<T> {
    const fault = this.#faults.get(key) ?? this.#faults.get(this.blockId);
    if (fault) throw fault;
    try {
      return await read(this.#reader);
    } catch (error) {
      if (!(error instanceof DataLossError)) throw error;
    }
    try {
      return await read(this.#reader.direct);
    } catch (error) {
      if (error instanceof DataLossError) this.#faults.remember(key, error);
      throw error;
    }
  }
}

/**
 * Returns the cache key for one part of a dataset.
 *
 * @param part - the name of the part. A part that consists of a single section is named after the
 *   section's kind.
 */
export function partKey({ id }: Pick<BlockMeta, "id">, { offset }: DatasetMeta, part: string): string {
  return `${id}/${offset}/${part}`;
}

type Sections = ReadonlyMap<SectionKind, Uint8Array>;
type Decoder<T> = (sections: Sections, signal: AbortSignal) => T | Promise<T>;

/** Keeps a failure of the debug information from being taken for damage to the block. */
class NamingError extends Error {}

/** Returns the node in the shared tree for each stack trace of `tree`. */
function sharedNodes(tree: DatasetCallTree, shared: SharedTree): Uint32Array {
  const own = shared.merge(tree);
  return tree.nodeOf.map((node) => own[node]!);
}

function concatenate(parts: readonly Uint32Array[]): Uint32Array {
  if (parts.length === 1) return parts[0]!;
  const whole = new Uint32Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/**
 * Estimates how much memory a value uses by adding up the sizes of its typed arrays and strings,
 * plus a fixed overhead per object.
 */
function estimateSizeBytes(value: unknown): number {
  if (ArrayBuffer.isView(value)) return value.byteLength + 64;
  if (typeof value === "string") return value.length * 2 + 16;
  if (typeof value !== "object" || value === null) return 8;
  return Object.values(value).reduce<number>((sum, part) => sum + estimateSizeBytes(part), 64);
}
