import { readIndexHeader, readIndexPage, type RangeSource, type SymbolIndex } from "@hearth/elf";
import { Code, DomainError } from "@hearth/errors";
import type { BucketReader, BuildLocation } from "@hearth/object-store";
import type { Clock } from "@hearth/runtime";
import {
  listBuildIds,
  openIndex,
  readIndexState,
  type IndexLocation,
  type IndexState,
} from "@hearth/tenant-store/debug-files";
import type { SectionCache } from "../leaf/fetch/section-cache.ts";

/** For how long the upload, indexing or deletion of a debug file can go unnoticed. */
export const FRESH_MS = 3_000;
/** The pages of an index are small, so we fetch it in larger chunks of this size. */
const CHUNK_BYTES = 256 << 10;
/** Index pages are cached with this compaction level, so that they expire like a block's data. */
const LEVEL = 1;
/** Rough memory sizes for the cache's budget: of a small object, and of one build ID. */
const STATE_BYTES = 512;
const BUILD_ID_BYTES = 128;

/** Finds and reads the indexes of debug files. All that it remembers is in the thread's cache. */
export class IndexCatalog {
  readonly #bucket: BucketReader;
  readonly #cache: SectionCache;
  readonly #clock: Clock;

  constructor(bucket: BucketReader, cache: SectionCache, clock: Clock) {
    this.#bucket = bucket;
    this.#cache = cache;
    this.#clock = clock;
  }

  /** Returns the build IDs for which a tenant may have a file. */
  buildIds(tenant: string, signal: AbortSignal): Promise<ReadonlySet<string>> {
    const load = async (stop: AbortSignal) => {
      const value = await listBuildIds(this.#bucket, tenant, stop);
      return { value, sizeBytes: value.size * BUILD_ID_BYTES };
    };
    return this.#recent(tenant, FRESH_MS, load, signal);
  }

  /** @param freshMs - how old the result may be. */
  state(
    build: BuildLocation & { readonly tenantDeletedMs: number },
    freshMs: number,
    signal: AbortSignal,
  ): Promise<IndexState> {
    const load = async (stop: AbortSignal) => ({
      value: await readIndexState(this.#bucket, build, stop),
      sizeBytes: STATE_BYTES,
    });
    return this.#recent(`${build.tenant}/${build.buildId}/${build.tenantDeletedMs}`, freshMs, load, signal);
  }

  /** @param counts - is updated whenever a page is read, or turns out to be missing or corrupt. */
  async open(
    location: BuildLocation & IndexLocation,
    counts: { pages: number; loadedPages: number; unreadableIndexes: Record<string, string> },
    signal: AbortSignal,
  ): Promise<SymbolIndex> {
    const noteFault = (error: unknown): never => {
      if (error instanceof DomainError && (error.code === Code.NotFound || error.code === Code.DataLoss))
        counts.unreadableIndexes[`${location.tenant}/${location.buildId}`] = location.id;
      throw error;
    };
    const cached = <T>(part: string, load: (stop: AbortSignal) => Promise<[T, number]>, stop: AbortSignal) =>
      this.#cache.get(
        `index/${location.tenant}/${location.id}/${part}`,
        async (own) => {
          const [value, sizeBytes] = await load(own).catch(noteFault);
          return { value, sizeBytes, isBulk: true, level: LEVEL };
        },
        stop,
      );
    const chunk = (start: number, stop: AbortSignal): Promise<Buffer> => {
      const length = Math.min(CHUNK_BYTES, location.sizeBytes - start);
      const load = async (own: AbortSignal): Promise<[Buffer, number]> => [
        await openIndex(this.#bucket, location, own).read(start, length),
        length,
      ];
      return cached(`chunk/${start}`, load, stop);
    };
    const source = (stop: AbortSignal): RangeSource =>
      inChunks(location.sizeBytes, (start) => chunk(start, stop));
    const header = await cached(
      "header",
      async (stop) => {
        const value = await readIndexHeader(source(stop));
        return [value, STATE_BYTES + 2 * value.pagePositions.byteLength];
      },
      signal,
    );
    return {
      header,
      page: (page) => {
        counts.pages++;
        return cached(
          `page/${page}`,
          async (stop) => {
            counts.loadedPages++;
            const value = await readIndexPage(source(stop), header, page);
            const arrays = [value.rows, value.calls, value.strings.bytes, value.strings.offsets];
            return [value, arrays.reduce((sum, { byteLength }) => sum + byteLength, STATE_BYTES)];
          },
          signal,
        );
      },
    };
  }

  /** Caches a value for at most `freshMs`, by putting the current period into its key. */
  #recent<T>(
    name: string,
    freshMs: number,
    load: (stop: AbortSignal) => Promise<{ value: T; sizeBytes: number }>,
    signal: AbortSignal,
  ): Promise<T> {
    const key = `debug-info/${name}/${freshMs}/${Math.floor(this.#clock.monotonicMs() / freshMs)}`;
    return this.#cache.get(key, async (stop) => ({ ...(await load(stop)), isBulk: false, level: 0 }), signal);
  }
}

function inChunks(sizeBytes: number, chunk: (start: number) => Promise<Buffer>): RangeSource {
  const read = async (offset: number, length: number): Promise<Buffer> => {
    const pieces: Buffer[] = [];
    for (let start = offset - (offset % CHUNK_BYTES); start < offset + length; start += CHUNK_BYTES)
      pieces.push((await chunk(start)).subarray(Math.max(0, offset - start), offset + length - start));
    return pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces);
  };
  return { sizeBytes, read };
}
