import {
  decodeNames,
  decodeProfiles,
  decodeRollups,
  decodeSamples,
  decodeSeriesSection,
  decodeSymbols,
  decodeTree,
  fetchSections,
  type BlockMeta,
  type DatasetCallTree,
  type DatasetMeta,
  type DatasetRollups,
  type RangeReader,
  type SectionKind,
  type StoredRows,
} from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import type { SeriesIndex } from "@hearth/labels";
import type { KnownFaults } from "./known-faults.ts";
import type { RunReader } from "./run-reader.ts";
import type { Cacheable, SectionCache } from "./section-cache.ts";
import type { SharedSymbols } from "./shared-symbols.ts";
import type { SharedTree } from "./shared-tree.ts";

/**
 * Provides access to one dataset in a block. Each part of the dataset is decoded on demand and then
 * cached.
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

  /**
   * Creates a source for the dataset at index `positions.dataset` in `block`.
   *
   * @param deps.reader - the block's reader, which is shared by all datasets in the block.
   */
  constructor(
    block: BlockMeta,
    positions: { block: number; dataset: number },
    deps: { reader: RunReader; cache: SectionCache; faults: KnownFaults },
  ) {
    this.#block = block;
    this.meta = block.datasets[positions.dataset]!;
    this.blockPosition = positions.block;
    this.position = positions.dataset;
    this.#faults = deps.faults;
    this.#reader = deps.reader;
    this.#cache = deps.cache;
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
    this.#reader.release(this.meta.offset + this.meta.sizeBytes);
  }

  async series(signal: AbortSignal): Promise<SeriesIndex> {
    return this.#part(
      "series",
      ["series"],
      (sections) => decodeSeriesSection(sections.get("series")!),
      signal,
    );
  }

  async rows(signal: AbortSignal): Promise<RowColumns> {
    return (await this.#storedRows(signal)).rows;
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

  /**
   * Returns the dataset's samples.
   *
   * @param stacktraces - the number of stack traces in the dataset, which is used to validate the
   *   samples.
   */
  async samples(stacktraces: number, signal: AbortSignal): Promise<SampleColumns> {
    const counts = { samples: this.meta.sampleCount, stacktraces };
    const stored = await this.#storedRows(signal);
    return this.#part(
      "samples",
      ["samples"],
      (sections) => decodeSamples(sections.get("samples")!, stored, counts),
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
   * Returns the dataset's own call tree. The tree is needed only for queries that filter by call
   * site. Other queries should use {@link nodes}.
   */
  async tree(signal: AbortSignal): Promise<DatasetCallTree> {
    return this.#part("tree", ["names", "tree"], treeOf, signal);
  }

  /**
   * Returns an array that maps each of the dataset's stack traces to its node in the shared tree.
   * We cache this mapping rather than the dataset's own tree, which is much larger.
   */
  async nodes(shared: SharedTree, signal: AbortSignal): Promise<Uint32Array> {
    const decode = (sections: Sections): Uint32Array => {
      const tree = treeOf(sections);
      const own = shared.merge(tree);
      return tree.nodeOf.map((node) => own[node]!);
    };
    return this.#part(`nodes/${shared.id}`, ["names", "tree"], decode, signal);
  }

  /**
   * Returns an array that maps each of the dataset's stack traces to its index in the shared symbol
   * table. We cache this mapping rather than the dataset's own symbols.
   */
  async stacktraces(shared: SharedSymbols, signal: AbortSignal): Promise<Uint32Array> {
    const decode = (sections: Sections): Uint32Array =>
      shared.merge(decodeSymbols(sections.get("symbols")!, decodeNames(sections.get("names")!)));
    return this.#part(`stacktraces/${shared.id}`, ["names", "symbols"], decode, signal);
  }

  async #part<T>(
    part: string,
    kinds: readonly SectionKind[],
    decode: (sections: Sections) => T | Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const key = partKey(this.#block, this.meta, part);
    const load = async (loadSignal: AbortSignal): Promise<Cacheable<T>> => {
      const fault = this.#faults.get(key) ?? this.#faults.get(this.blockId);
      if (fault) throw fault;
      const value = await this.#readPart(key, async (reader) =>
        decode(await fetchSections(this.meta, kinds, { reader, block: this.blockId }, loadSignal)),
      );
      const isBulk = kinds.includes("samples") || kinds.includes("names");
      return { value, sizeBytes: estimateSizeBytes(value), isBulk, level: this.#block.level };
    };
    return this.#cache.get(key, load, signal);
  }

  /**
   * Reads one part of the dataset. If the data appears to be damaged, we fetch it once more
   * directly from object storage, in case our copy is corrupt but the stored object is intact.
   */
  async #readPart<T>(key: string, read: (reader: RangeReader) => Promise<T>): Promise<T> {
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

function treeOf(sections: Sections): DatasetCallTree {
  return decodeTree(sections.get("tree")!, decodeNames(sections.get("names")!));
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
