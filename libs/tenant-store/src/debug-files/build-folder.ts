import { checkElfStart, INDEX_VERSION, type RangeSource } from "@hearth/elf";
import { Code, DataLossError, DomainError, failureClassOf } from "@hearth/errors";
import {
  debugInfoFolder,
  indexRequestKey,
  listObjects,
  putIfAbsent,
  type BucketReader,
  type BuildLocation,
  type ObjectInfo,
  type ObjectStore,
} from "@hearth/object-store";
import * as z from "zod";

/** The name of the object that records an unfinished upload. */
export const PENDING = "pending.json";
/** Names the record of the finished upload. A file with more functions or lines may replace it. */
export const FINISHED = "finished.json";
/** The name of the object whose modification time tells when the binary was last seen. */
export const USED = "used";
/** The name of the object that records how indexing ended. */
export const INDEXED = `indexed-v${INDEX_VERSION}.json`;

/**
 * A file is stored in parts of this size, and only the last part may be smaller. Changing the size
 * would make stored files unreadable.
 */
export const PART_BYTES = 4 << 20;

const recordSchema = z.object({
  file: z.object({
    name: z.string(),
    goBuildId: z.string(),
    otelFileId: z.string(),
    /** `FileMetadata.Type`: 1 is a full executable, and 2 has only its debug information. */
    type: z.literal([1, 2]),
  }),
  startedUnixMs: z.int(),
  finishedUnixMs: z.int().optional(),
  /** How many attempts have failed, and whether the latest one did. */
  failureCount: z.int(),
  hasFailed: z.boolean(),
  /** This is set once all parts are stored and the file has passed validation. */
  content: z.object({ uploadId: z.ulid(), sizeBytes: z.int() }).optional(),
  /** The ID of the upload that was stored when this one began. */
  replaces: z.ulid().optional(),
});

const indexedSchema = z.object({
  uploadId: z.ulid(),
  /** A `full` index maps addresses to functions and lines, and a `names` index has no lines. */
  state: z.enum(["full", "names", "failed"]),
  problem: z.string().optional(),
  /**
   * The build ID of a missing file that holds part of the DWARF data. Once it is uploaded, we index
   * again.
   */
  missingSupplement: z.string().optional(),
  /** The memory limit that indexing exceeded. A worker with more memory indexes the file again. */
  exceededBytes: z.int().optional(),
  /** Present if the result is provisional: the failures so far, and when to try again. */
  retry: z.object({ count: z.int(), atMs: z.int() }).optional(),
  /** If a binary has two files, we keep the one whose index has more functions and lines. */
  coverage: z.object({ functionCount: z.int(), lineCount: z.int() }).optional(),
  index: z.object({ id: z.ulid(), sizeBytes: z.int() }).optional(),
});

export type IndexRecord = z.infer<typeof indexedSchema>;
export type IndexLocation = NonNullable<IndexRecord["index"]>;

export type UploadRecord = z.infer<typeof recordSchema>;
export type Content = NonNullable<UploadRecord["content"]>;

/** A listed object, with its name relative to the folder of its build ID. */
export interface FolderEntry extends ObjectInfo {
  readonly key: string;
  readonly name: string;
}

/** Returns the ID of the upload that wrote a part, or undefined if the object is not a part. */
export function uploadOf({ name }: Pick<FolderEntry, "name">): string | undefined {
  return /^(\w{26})\.\d+$/u.exec(name)?.[1];
}

/** Returns the name of the record of a finished upload that may replace the stored one. */
export function candidateName(uploadId: string): string {
  return `candidate-${uploadId}.json`;
}

export function isCandidate({ name }: Pick<FolderEntry, "name">): boolean {
  return name.startsWith("candidate-");
}

export function indexName(id: string): string {
  return `${id}.index`;
}

export function isIndex({ name }: Pick<FolderEntry, "name">): boolean {
  return name.endsWith(".index");
}

/**
 * Reads the objects of one tenant and build ID. Each operation creates its own instance, because
 * the instance holds the operation's abort signal.
 */
export class FolderReader {
  protected readonly prefix: string;
  protected readonly signal: AbortSignal;
  readonly #bucket: BucketReader;

  constructor(bucket: BucketReader, build: BuildLocation, signal: AbortSignal) {
    this.#bucket = bucket;
    this.prefix = debugInfoFolder(build);
    this.signal = signal;
  }

  /** @throws {DataLossError} if the record exists but cannot be parsed. */
  read(name: string): Promise<UploadRecord | undefined> {
    return this.#parse(name, recordSchema);
  }

  /** Returns how indexing an upload ended. A corrupt record counts as missing, and is rebuilt. */
  async indexed({ content }: UploadRecord): Promise<IndexRecord | undefined> {
    const record = await this.#parse(INDEXED, indexedSchema).catch((error: unknown) => {
      if (!(error instanceof DataLossError)) throw error;
    });
    return record && record.uploadId === content?.uploadId ? record : undefined;
  }

  openIndex({ id, sizeBytes }: IndexLocation): RangeSource {
    const read = async (offset: number, length: number): Promise<Buffer> => {
      const bytes = await this.#bucket.getRange(this.prefix + indexName(id), { offset, length }, this.signal);
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    };
    return { sizeBytes, read };
  }

  /** Presents the parts of an upload as one file. */
  open({ uploadId, sizeBytes }: Content): RangeSource {
    const read = async (start: number, length: number): Promise<Buffer> => {
      const bytes = Buffer.allocUnsafeSlow(length);
      for (let filled = 0; filled < length;) {
        const offset = (start + filled) % PART_BYTES;
        const range = { offset, length: Math.min(length - filled, PART_BYTES - offset) };
        bytes.set(
          await this.#bucket.getRange(this.partKey(uploadId, start + filled), range, this.signal),
          filled,
        );
        filled += range.length;
      }
      return bytes;
    };
    return { sizeBytes, read };
  }

  /** The part number is padded so that parts are listed in order. */
  protected partKey(uploadId: string, offset: number): string {
    return `${this.prefix}${uploadId}.${String(Math.floor(offset / PART_BYTES)).padStart(6, "0")}`;
  }

  async #parse<T>(name: string, schema: z.ZodType<T>): Promise<T | undefined> {
    const key = this.prefix + name;
    const bytes = await this.#bucket.get(key, this.signal).catch(ignoreMissing);
    try {
      return bytes && schema.parse(JSON.parse(Buffer.from(bytes).toString()));
    } catch (cause) {
      throw new DataLossError(
        `corrupt record of debug information: key=${key}; remove it with DeleteDebuginfo`,
        { cause },
      );
    }
  }
}

/** Reads and writes the objects of one tenant and build ID. */
export class BuildFolder extends FolderReader {
  readonly #bucket: ObjectStore;
  readonly #build: BuildLocation;

  constructor(bucket: ObjectStore, build: BuildLocation, signal: AbortSignal) {
    super(bucket, build, signal);
    this.#build = build;
    this.#bucket = bucket;
  }

  async entries(): Promise<FolderEntry[]> {
    const entries = await listObjects(this.#bucket, this.prefix, this.signal);
    return entries.map((entry) => ({ ...entry, name: entry.key.slice(this.prefix.length) }));
  }

  async has(name: string): Promise<boolean> {
    return (await this.#bucket.head(this.prefix + name, this.signal).catch(ignoreMissing)) !== undefined;
  }

  /**
   * Returns whether the folder's upload began before its tenant was deleted. A corrupt record
   * counts as deleted, so that it cannot outlive the tenant.
   */
  async isDeleted(tenantDeletedMs: number): Promise<boolean> {
    if (tenantDeletedMs === 0) return false;
    try {
      const record = (await this.read(FINISHED)) ?? (await this.read(PENDING));
      return record !== undefined && record.startedUnixMs < tenantDeletedMs;
    } catch (error) {
      if (error instanceof DataLossError && failureClassOf(error) === "bad_input") return true;
      throw error;
    }
  }

  /** Returns false if `replaces` is false and there is such a record already. */
  async write(name: string, record: UploadRecord | IndexRecord, { replaces = true } = {}): Promise<boolean> {
    const bytes = Buffer.from(JSON.stringify(record));
    if (!replaces) return putIfAbsent(this.#bucket, this.prefix + name, bytes, this.signal);
    await this.#bucket.put(this.prefix + name, bytes, {}, this.signal);
    return true;
  }

  touch(name: string): Promise<void> {
    return this.#bucket.put(this.prefix + name, new Uint8Array(0), {}, this.signal);
  }

  writeIndex(id: string, bytes: Uint8Array): Promise<void> {
    return this.#bucket.put(this.prefix + indexName(id), bytes, {}, this.signal);
  }

  /** Removes records before parts, so that a crash never leaves a record without its content. */
  async remove(entries: readonly { readonly name: string }[]): Promise<void> {
    const names = entries.map(({ name }) => name);
    if (names.includes(FINISHED)) await this.#removeIndexRequests();
    const records = [PENDING, FINISHED, INDEXED].filter((name) => names.includes(name));
    const candidates = names.filter((name) => isCandidate({ name }));
    for (const name of new Set([...candidates, ...records, ...names]))
      await this.#bucket.delete(this.prefix + name, this.signal);
  }

  async partsOf(uploadId: string): Promise<FolderEntry[]> {
    return (await this.entries()).filter((entry) => uploadOf(entry) === uploadId);
  }

  /**
   * Stores `body` in parts, holding only one part in memory at a time. Nothing is stored unless the
   * body starts with an ELF header.
   */
  async writeParts(uploadId: string, body: AsyncIterable<Uint8Array>): Promise<Content> {
    let sizeBytes = 0;
    for await (const part of splitIntoParts(body)) {
      if (sizeBytes === 0) checkElfStart(part);
      await this.#bucket.put(this.partKey(uploadId, sizeBytes), part, {}, this.signal);
      sizeBytes += part.length;
    }
    return { uploadId, sizeBytes };
  }

  /** An indexer would remove the requests too, but a deletion must work without an indexer. */
  async #removeIndexRequests(): Promise<void> {
    for await (const entry of this.#bucket.list(indexRequestKey(this.#build, ""), {}, this.signal))
      if (entry.type === "object") await this.#bucket.delete(entry.key, this.signal);
  }
}

/**
 * Splits `body` into parts. All parts share one buffer, so a part is valid only until the next part
 * is requested.
 */
async function* splitIntoParts(body: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const part = Buffer.allocUnsafeSlow(PART_BYTES);
  let filled = 0;
  for await (const chunk of body) {
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + PART_BYTES - filled);
      part.set(piece, filled);
      at += piece.length;
      filled = (filled + piece.length) % PART_BYTES;
      if (filled === 0) yield part;
    }
  }
  if (filled > 0) yield part.subarray(0, filled);
}

/** We look at the code, because an error from another thread has lost its class. */
function ignoreMissing(error: unknown): undefined {
  if (!(error instanceof DomainError && error.code === Code.NotFound)) throw error;
}
