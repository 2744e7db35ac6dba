import { grown, ByteReader, ByteWriter } from "@hearth/columns";
import type { BlockMeta, BlockKind } from "@hearth/block";
import type { Stepwise } from "@hearth/runtime";
import { refOf, type BlockRef } from "./block-ref.ts";
import {
  type DatasetVisitor,
  decodeDataset,
  decodeRecordHead,
  encodeRecord,
  type DescriptorWriter,
  type DescriptorReader,
  type NewBlock,
  translateRecord,
  visitDatasets,
} from "./block-record.ts";
import { type DescriptorOverlap, DescriptorStatistics, Vocabulary } from "./vocabulary.ts";
import { PartitionTenants, type TenantRows } from "./partition-tenants.ts";
import { RecordStore } from "./record-store.ts";
import { RowList } from "./row-list.ts";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import {
  compareUlidWords,
  readUlidWords,
  ULID_WORDS,
  ulidWordsTimeMs,
  writeUlidWords,
} from "../encoding/ulid-words.ts";
import type { DatasetDescriptor, SharedNames } from "./shared-names.ts";

/** A half-open range of time in Unix milliseconds. */
export interface SearchRange {
  readonly startMs: number;
  readonly endMs: number;
}

/**
 * A point-in-time view of a partition. Rows and vocabulary entries are append-only, so they do not
 * need to be copied. We only record the number of rows and which of them were marked as removed.
 */
export interface PartitionCapture {
  readonly partition: Partition;
  readonly rowCount: number;
  /** One flag per row, set to 1 if the row had been removed when the capture was taken. */
  readonly isRemoved: Uint8Array;
  /** The time of each tenant's most recent block registration, sorted by tenant. */
  readonly lastIngest: readonly (readonly [tenant: string, lastIngestMs: number])[];
}

const INITIAL_ROWS = 16;
/** The measured memory of a partition's fixed objects, and of one row in the list `#byId`. */
const BYTES = { partition: 3_500, listed: 6 } as const;

/** Buffers that are only used within one call, so all partitions can share them. */
const recordWriter = new ByteWriter(1024);
const scratchWriter = new ByteWriter(1024);

/**
 * The part of the index that holds the blocks created in one six-hour window.
 *
 * Each block is stored as a row across several typed-array columns. Rows are append-only: removing
 * a block just marks its row so that readers skip it. Separate lists keep the row numbers sorted by
 * block ID, both for the whole partition (`#byId`) and for each tenant and shard.
 */
export class Partition {
  /**
   * Numbers the dataset descriptors, which are the combinations of tenant, service and label sets.
   */
  readonly vocabulary: Vocabulary;
  /**
   * The time range of the partition's data, both ends inclusive. It does not shrink when blocks are
   * removed.
   */
  minTimeMs = Infinity;
  maxTimeMs = -Infinity;

  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();
  readonly #records = new RecordStore();
  readonly #byId = new RowList();
  #ids = new Uint32Array(ULID_WORDS * INITIAL_ROWS);
  #minTimes = new Float64Array(INITIAL_ROWS);
  #maxTimes = new Float64Array(INITIAL_ROWS);
  #deletionsApplied = new Float64Array(INITIAL_ROWS);
  #isRemoved = new Uint8Array(INITIAL_ROWS);
  #removedCount = 0;
  readonly #descriptors = new DescriptorStatistics();

  readonly #compareRows = (a: number, b: number): number => this.compareRows(a, b);
  readonly #tenants = new PartitionTenants(this.#digest, this.#compareRows);
  /** A reusable buffer for the ID that was last looked up, such as by `rowOf`. */
  readonly #soughtId = new Uint32Array(ULID_WORDS);
  readonly #readOwnDescriptor: DescriptorReader = (bytes) => this.vocabulary.descriptor(bytes.integer());
  readonly #writeOwnDescriptor: DescriptorWriter = (descriptor, out) =>
    out.integer(this.vocabulary.descriptorNumber(descriptor));

  constructor(names: SharedNames) {
    this.vocabulary = new Vocabulary(names);
  }

  /**
   * A digest that covers the partition's rows and the time at which each tenant last had a block
   * registered.
   */
  get digest(): HashWords {
    return this.#digest;
  }

  get tenants(): ReadonlyMap<string, TenantRows> {
    return this.#tenants.byName;
  }

  /** The number of rows, including those whose blocks have been removed. */
  get rowCount(): number {
    return this.#records.count;
  }

  get blockCount(): number {
    return this.#records.count - this.#removedCount;
  }

  /** The memory of the partition, without the names that it shares with others. */
  get sizeBytes(): number {
    return (
      BYTES.partition +
      BYTES.listed * this.rowCount +
      this.#tenants.sizeBytes +
      this.vocabulary.sizeBytes +
      this.#descriptors.sizeBytes +
      this.#records.sizeBytes +
      this.#ids.byteLength +
      3 * this.#minTimes.byteLength +
      this.#isRemoved.byteLength
    );
  }

  /**
   * Adds a block that has already been validated.
   *
   * @param stampMs - the time of the registration, which updates its tenants' `lastIngestMs`.
   * @returns false if a block with the same ID already exists.
   */
  add(block: NewBlock, stampMs: number): boolean {
    writeUlidWords(block.id, this.#soughtId, 0);
    if (this.#findRow(this.#soughtId) !== undefined) return false;
    recordWriter.clear();
    encodeRecord(block, this.vocabulary, recordWriter, scratchWriter);
    for (const tenant of this.#append(this.#soughtId, recordWriter.written())) {
      if (stampMs > tenant.lastIngestMs) this.#tenants.setLastIngest(tenant, stampMs);
    }
    return true;
  }

  /** Removes a block from the partition. Returns false if the partition does not contain it. */
  remove(id: string): boolean {
    const row = this.rowOf(id);
    if (row === undefined) return false;
    const record = this.#records.record(row);
    this.#digest.subtract(this.#hashRow(this.#soughtId, record));
    this.#byId.remove(row, this.#compareRows);
    this.#unlistRow(row);
    this.#isRemoved[row] = 1;
    this.#removedCount++;
    return true;
  }

  /**
   * Copies the blocks into an empty partition, which leaves out the removed rows and their names.
   * The caller must stop if this partition changes between two steps.
   */
  *copyTo(fresh: Partition): Stepwise<void> {
    for (const row of this.rows()) {
      const id = this.#ids.subarray(row * ULID_WORDS, (row + 1) * ULID_WORDS);
      fresh.#appendForeign(id, this.#records.record(row), this.#readOwnDescriptor);
      yield;
    }
    for (const [tenant, { lastIngestMs }] of this.tenants) fresh.restoreLastIngest(tenant, lastIngestMs);
  }

  /** Yields the rows of all blocks, in order of registration. */
  *rows(capture: Pick<PartitionCapture, "rowCount" | "isRemoved"> = this.#now()): Generator<number> {
    for (let row = 0; row < capture.rowCount; row++) if (capture.isRemoved[row] === 0) yield row;
  }

  idOf(row: number): string {
    return readUlidWords(this.#ids, row * ULID_WORDS);
  }

  /**
   * Returns the highest deletion number that has been applied to the block, or 0 if no deletion has
   * been applied.
   */
  deletionsApplied(row: number): number {
    return this.#deletionsApplied[row]!;
  }

  /**
   * Returns the time range of a tenant's data (both ends inclusive), or undefined if the tenant has
   * no data in this partition.
   */
  tenantTimes(tenant: string): { minTimeMs: number; maxTimeMs: number } | undefined {
    const rows = this.tenants.get(tenant);
    if (!rows || rows.blockCount === 0) return undefined;
    if (rows.areTimesStale) this.#findTimes(tenant, rows);
    return { minTimeMs: rows.minTimeMs, maxTimeMs: rows.maxTimeMs };
  }

  rowOf(id: string): number | undefined {
    writeUlidWords(id, this.#soughtId, 0);
    return this.#findRow(this.#soughtId);
  }

  overlaps(range: SearchRange): boolean {
    return this.minTimeMs < range.endMs && this.maxTimeMs >= range.startMs;
  }

  rowOverlaps(row: number, range: SearchRange): boolean {
    return this.#minTimes[row]! < range.endMs && this.#maxTimes[row]! >= range.startMs;
  }

  /** Returns the time of the earliest data in the block at `row`, in Unix milliseconds. */
  minTimeOf(row: number): number {
    return this.#minTimes[row]!;
  }

  /** Returns the timestamp of the newest data in the block at `row`, in Unix milliseconds. */
  maxTimeOf(row: number): number {
    return this.#maxTimes[row]!;
  }

  /** Returns whether all of the row's data falls within `range`. */
  rowIsInside(row: number, range: SearchRange): boolean {
    return this.#minTimes[row]! >= range.startMs && this.#maxTimes[row]! < range.endMs;
  }

  /** Returns whether all of the row's data is older than `timeMs`. */
  rowEndsBefore(row: number, timeMs: number): boolean {
    return this.#maxTimes[row]! < timeMs;
  }

  /** Returns the timestamp of each tenant's newest data in the block at `row`, keyed by tenant. */
  newestOf(row: number): Map<string, number> {
    const newest = new Map<string, number>();
    this.forEachDataset(row, (descriptor, numbers) => {
      const { tenant } = this.vocabulary.descriptor(descriptor);
      const { maxTimeMs } = this.datasetTimes(row, numbers);
      newest.set(tenant, Math.max(newest.get(tenant) ?? 0, maxTimeMs));
    });
    return newest;
  }

  /**
   * Returns whether the datasets of the given descriptor lie inside, outside or partly inside
   * `range`. The check uses their combined time range rather than examining each dataset.
   */
  descriptorOverlap(descriptor: number, range: SearchRange): DescriptorOverlap {
    return this.#descriptors.overlap(descriptor, range);
  }

  /** Compares two rows by their block IDs. */
  compareRows(a: number, b: number): number {
    return compareUlidWords(this.#ids, a * ULID_WORDS, this.#ids, b * ULID_WORDS);
  }

  /** See {@link visitDatasets}. */
  forEachDataset(row: number, visit: DatasetVisitor, wants?: (descriptor: number) => boolean): void {
    visitDatasets(this.#records.record(row), visit, wants);
  }

  /**
   * Decodes the block in `row`, keeping only the datasets that overlap `range` and are accepted by
   * `select`.
   *
   * To accept a dataset, `select` returns its {@link DatasetDescriptor}, optionally without label
   * sets. To skip the dataset, it returns undefined.
   */
  block(
    row: number,
    range: SearchRange,
    select: (descriptor: number, position: number) => DatasetDescriptor | undefined,
  ): BlockMeta {
    const { datasetCount: _, ...head } = decodeRecordHead(new ByteReader(this.#records.record(row)));
    const datasets: BlockMeta["datasets"][number][] = [];
    this.forEachDataset(row, (descriptorNumber, numbers, position) => {
      const descriptor = select(descriptorNumber, position);
      if (!descriptor) return;
      const dataset = decodeDataset(numbers, descriptor, head.minTimeMs);
      if (dataset.minTimeMs < range.endMs && dataset.maxTimeMs >= range.startMs) datasets.push(dataset);
    });
    return { ...head, id: this.idOf(row), datasets };
  }

  /**
   * Reads a dataset's time range, both ends inclusive. `numbers` must be positioned at the start of
   * the dataset's numeric fields.
   */
  datasetTimes(row: number, numbers: ByteReader): { minTimeMs: number; maxTimeMs: number } {
    const minTimeMs = this.#minTimes[row]! + numbers.integer();
    return { minTimeMs, maxTimeMs: minTimeMs + numbers.integer() };
  }

  capture(): PartitionCapture {
    const tenants = [...this.tenants].map(([tenant, rows]) => [tenant, rows.lastIngestMs] as const);
    const lastIngest = tenants.toSorted(([a], [b]) => (a < b ? -1 : 1));
    const isRemoved = this.#isRemoved.slice(0, this.rowCount);
    return { partition: this, rowCount: this.rowCount, isRemoved, lastIngest };
  }

  /** Serializes a row's block ID and record in the format that {@link restoreRow} reads. */
  encodeRow(row: number, writeDescriptor: DescriptorWriter, out: ByteWriter): void {
    for (let i = 0; i < ULID_WORDS; i++) out.uint32(this.#ids[row * ULID_WORDS + i]!);
    recordWriter.clear();
    translateRecord(this.#records.record(row), this.#readOwnDescriptor, writeDescriptor, recordWriter);
    out.integer(recordWriter.length);
    out.bytes(recordWriter.written());
  }

  /**
   * Appends a row that was written by {@link encodeRow}, and returns its row number.
   *
   * @throws {DataLossError} if the data is truncated or refers to an unknown vocabulary entry.
   */
  restoreRow(bytes: ByteReader, readDescriptor: DescriptorReader): number {
    for (let i = 0; i < ULID_WORDS; i++) this.#soughtId[i] = bytes.uint32();
    this.#appendForeign(this.#soughtId, bytes.bytes(bytes.integer()), readDescriptor);
    return this.rowCount - 1;
  }

  blockRef(row: number): BlockRef {
    const head = decodeRecordHead(new ByteReader(this.#records.record(row)));
    return refOf({ ...head, id: this.idOf(row) });
  }

  kindOf(row: number): BlockKind {
    return decodeRecordHead(new ByteReader(this.#records.record(row))).kind;
  }

  isRollup(row: number): boolean {
    return this.kindOf(row).type === "rollup";
  }

  restoreLastIngest(tenant: string, lastIngestMs: number): void {
    this.#tenants.setLastIngest(this.#tenants.rowsOf(tenant), lastIngestMs);
  }

  #now(): Pick<PartitionCapture, "rowCount" | "isRemoved"> {
    return { rowCount: this.rowCount, isRemoved: this.#isRemoved };
  }

  /** Appends a record whose descriptors are numbered by another partition or by a snapshot. */
  #appendForeign(id: Uint32Array, record: Uint8Array, readDescriptor: DescriptorReader): void {
    recordWriter.clear();
    translateRecord(record, readDescriptor, this.#writeOwnDescriptor, recordWriter);
    this.#append(id, recordWriter.written());
  }

  #append(id: Uint32Array, record: Uint8Array): TenantRows[] {
    const row = this.#records.append(record);
    if (row === this.#minTimes.length) this.#growColumns();
    this.#ids.set(id, row * ULID_WORDS);
    this.#byId.insert(row, ulidWordsTimeMs(this.#ids, row * ULID_WORDS), this.#compareRows);
    this.#digest.add(this.#hashRow(id, record));
    return this.#indexRow(row);
  }

  /**
   * Updates the time ranges, counts and per-tenant lists to include a newly appended row.
   *
   * @returns the tenants that have data in the row.
   */
  #indexRow(row: number): TenantRows[] {
    const bytes = new ByteReader(this.#records.record(row));
    const head = decodeRecordHead(bytes);
    this.#minTimes[row] = head.minTimeMs;
    this.#maxTimes[row] = head.maxTimeMs;
    this.minTimeMs = Math.min(this.minTimeMs, head.minTimeMs);
    this.maxTimeMs = Math.max(this.maxTimeMs, head.maxTimeMs);
    const tenants: TenantRows[] = [];
    for (let left = head.datasetCount; left > 0; left--) {
      const descriptor = bytes.integer();
      const end = bytes.integer() + bytes.offset;
      const times = this.datasetTimes(row, bytes);
      bytes.integer(); // Skip the dataset's offset, which precedes its size.
      const rows = this.#tenants.rowsOf(this.vocabulary.descriptor(descriptor).tenant);
      if (head.kind.type !== "rollup") {
        this.#descriptors.add(descriptor, times);
        rows.minTimeMs = Math.min(rows.minTimeMs, times.minTimeMs);
        rows.maxTimeMs = Math.max(rows.maxTimeMs, times.maxTimeMs);
      }
      if (head.kind.type === "segment") rows.sizeBytes += bytes.integer();
      if (!tenants.includes(rows)) tenants.push(rows);
      bytes.skip(end - bytes.offset);
    }
    this.#deletionsApplied[row] = bytes.isAtEnd ? 0 : bytes.integer();
    const createdMs = ulidWordsTimeMs(this.#ids, row * ULID_WORDS);
    for (const rows of tenants) this.#tenants.list(rows, row, head, createdMs);
    return tenants;
  }

  /**
   * Removes a row from the counts and the per-tenant lists. This does not recompute any time
   * ranges. It only marks the affected tenants' ranges as stale.
   */
  #unlistRow(row: number): void {
    const head = decodeRecordHead(new ByteReader(this.#records.record(row)));
    const tenants = new Set<TenantRows>();
    this.forEachDataset(row, (descriptor, numbers) => {
      if (head.kind.type !== "rollup") this.#descriptors.remove(descriptor);
      // Skip the dataset's times and offset, which precede its size.
      this.datasetTimes(row, numbers);
      numbers.integer();
      const rows = this.#tenants.rowsOf(this.vocabulary.descriptor(descriptor).tenant);
      if (head.kind.type === "segment") rows.sizeBytes -= numbers.integer();
      tenants.add(rows);
    });
    for (const rows of tenants) this.#tenants.unlist(rows, row, head);
  }

  #findTimes(tenant: string, rows: TenantRows): void {
    rows.minTimeMs = Infinity;
    rows.maxTimeMs = -Infinity;
    for (const list of rows.shards.values()) {
      for (let position = 0; position < list.count; position++) {
        const row = list.at(position);
        if (this.isRollup(row)) continue;
        this.forEachDataset(row, (descriptor, numbers) => {
          if (this.vocabulary.descriptor(descriptor).tenant !== tenant) return;
          const times = this.datasetTimes(row, numbers);
          rows.minTimeMs = Math.min(rows.minTimeMs, times.minTimeMs);
          rows.maxTimeMs = Math.max(rows.maxTimeMs, times.maxTimeMs);
        });
      }
    }
    rows.areTimesStale = false;
  }

  /** Hashes the names of the descriptors rather than their numbers, which differ between nodes. */
  #hashRow(id: Uint32Array, record: Uint8Array): HashWords {
    this.#hash.begin(ELEMENT.row);
    for (let i = 0; i < ULID_WORDS; i++) this.#hash.word(id[i]!);
    scratchWriter.clear();
    translateRecord(
      record,
      this.#readOwnDescriptor,
      (descriptor) => this.#hash.words(descriptor),
      scratchWriter,
    );
    return this.#hash.bytes(scratchWriter.written()).end();
  }

  #findRow(id: Uint32Array): number | undefined {
    const ids = this.#ids;
    const position = this.#byId.lowerBound((row) => compareUlidWords(ids, row * ULID_WORDS, id, 0) < 0);
    if (position === this.#byId.count) return undefined;
    const row = this.#byId.at(position);
    return compareUlidWords(ids, row * ULID_WORDS, id, 0) === 0 ? row : undefined;
  }

  #growColumns(): void {
    this.#ids = grown(this.#ids, this.#ids.length + 1);
    this.#minTimes = grown(this.#minTimes, this.#minTimes.length + 1);
    this.#maxTimes = grown(this.#maxTimes, this.#maxTimes.length + 1);
    this.#deletionsApplied = grown(this.#deletionsApplied, this.#deletionsApplied.length + 1);
    this.#isRemoved = grown(this.#isRemoved, this.#isRemoved.length + 1);
  }
}
