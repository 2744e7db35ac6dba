/**
 * Encodes the metastore's state as a sequence of snapshot frames. Each frame consists of a type
 * code followed by items of that type. The decoder does not care how items are split across frames.
 * Encoding is deterministic, so nodes can compare their states by hashing the frames.
 */
import { DataLossError, UnsupportedVersionError } from "@hearth/errors";
import {
  decodeJob,
  decodeLeftOut,
  decodeNote,
  decodeWatermark,
  encodeJob,
  encodeLeftOut,
  encodeNote,
  encodeWatermark,
  tombstoneDecoder,
  tombstoneEncoder,
} from "../compaction/compaction-codec.ts";
import { Compaction, type CompactionCapture } from "../compaction/compaction.ts";
import { decodeCandidate, encodeCandidate, type WatchCapture } from "../compaction/orphan-watch.ts";
import { decodeDeletion, encodeDeletion } from "../deletions/deletion-codec.ts";
import { Deletions, type DeletionsCapture } from "../deletions/deletions.ts";
import { decodeClaim, encodeClaim, isClaim, type BucketOwnerClaim } from "./owner-claim.ts";
import { BlockIndex } from "../block-index/block-index.ts";
import { ByteReader, ByteWriter } from "@hearth/columns";
import { MetastoreState, type StateCapture } from "./metastore-state.ts";
import type { Partition, PartitionCapture } from "../block-index/partition.ts";
import { parseTemplate } from "@hearth/block";
import type { DescriptorReader } from "../block-index/block-record.ts";
import {
  type SharedDescriptor,
  type SharedNames,
  type SharedType,
  type TypeList,
  typeText,
} from "../block-index/shared-names.ts";
import { known } from "../block-index/vocabulary.ts";

/** The version of this encoding. A number is never reused. */
const FORMAT = 4;
/**
 * The target size of a frame. A frame can exceed it by up to one item, because the size is checked
 * only after an item has been written.
 */
const FRAME_BYTES = 128 * 1024;

const FRAME = {
  /** Holds the format, and the last command's log time (time with a leader) and wall-clock time. */
  head: 1,
  /**
   * Starts a partition (six hours of the index). Its blocks (`rows`) and `lastIngest` times follow.
   */
  partition: 3,
  lastIngest: 7,
  rows: 8,
  end: 9,
  /** Holds the last job number or fencing token, and the count of requests to rebuild the index. */
  compaction: 10,
  jobs: 11,
  /** Lists the blocks that are quarantined, or must be compacted alone. */
  blockNotes: 12,
  tombstones: 13,
  /**
   * Holds the time at which the tracking of orphans (unregistered objects) started. This frame is
   * omitted if tracking has not started.
   */
  orphanWatch: 14,
  orphanCandidates: 15,
  /**
   * Holds the highest deletion number assigned so far. This frame is omitted if there has never
   * been a deletion.
   */
  lastDeletion: 16,
  deletions: 17,
  /** Holds the metastore's claim to the bucket. This frame is omitted if there is no claim. */
  ownerClaim: 18,
  /**
   * Holds, per shard and block kind, the latest creation time of a block that was removed for good.
   */
  watermarks: 19,
  /** Lists the blocks that rebuilds of the index have left out. */
  leftOutBlocks: 24,
} as const;

/**
 * Encodes a captured state as snapshot frames. Frames are produced lazily, and each has its own
 * buffer.
 */
export function* encodeState(capture: StateCapture): Generator<Uint8Array, void, undefined> {
  let frameCount = 0;
  for (const frame of contentFrames(capture)) {
    yield frame;
    frameCount++;
  }
  yield* frames(FRAME.end, [frameCount], (count, out) => out.integer(count));
}

/**
 * Rebuilds a state from the frames produced by {@link encodeState}. The frames must be added in
 * their original order.
 */
export class StateDecoder {
  readonly #index = new BlockIndex();
  readonly #deletions = new Deletions(this.#index);
  readonly #compaction = new Compaction(this.#index, this.#deletions);
  #lastLogTimeNanos: bigint | undefined;
  #wallMs = 0;
  #ownerClaim: BucketOwnerClaim | undefined;
  #partition: Partition | undefined;
  readonly #names = nameDecoder(this.#index.names);
  readonly #tombstones = tombstoneDecoder();
  #frameCount = 0;
  #isComplete = false;

  /** The part of the index that has been decoded so far. */
  get index(): BlockIndex {
    return this.#index;
  }

  /**
   * Decodes the next frame.
   *
   * @throws {DataLossError} if the frame is malformed or out of order.
   * @throws {UnsupportedVersionError} if the snapshot has another format.
   */
  add(frame: Uint8Array): void {
    const bytes = new ByteReader(frame);
    const type = bytes.integer();
    while (!bytes.isAtEnd) this.#item(type, bytes);
    this.#frameCount++;
  }

  /**
   * Returns the decoded state. Call this after adding the last frame.
   *
   * @throws {DataLossError} if frames are missing.
   */
  finish(): MetastoreState {
    if (!this.#isComplete || this.#lastLogTimeNanos === undefined) {
      throw new DataLossError("the snapshot is incomplete");
    }
    this.#deletions.finishRestore();
    return new MetastoreState({
      index: this.#index,
      compaction: this.#compaction,
      deletions: this.#deletions,
      lastLogTimeNanos: this.#lastLogTimeNanos,
      wallMs: this.#wallMs,
      ...(this.#ownerClaim && { ownerClaim: this.#ownerClaim }),
    });
  }

  #item(type: number, bytes: ByteReader): void {
    switch (type) {
      case FRAME.head:
        this.#head(bytes);
        return;
      case FRAME.partition:
        this.#partition = this.#index.activate(bytes.integer());
        return;
      case FRAME.end:
        this.#end(bytes.integer());
        return;
      case FRAME.rows:
        this.#row(bytes);
        return;
      case FRAME.lastIngest:
        this.#currentPartition().restoreLastIngest(bytes.string(), bytes.integer());
        return;
      case FRAME.compaction:
        this.#compaction.lastNumber = bytes.integer();
        this.#compaction.rebuildRequests = bytes.integer();
        return;
      case FRAME.jobs:
        this.#compaction.restoreJob(decodeJob(bytes));
        return;
      case FRAME.blockNotes:
        this.#compaction.restoreNote(...decodeNote(bytes));
        return;
      case FRAME.leftOutBlocks:
        this.#compaction.leftOut.set(decodeLeftOut(bytes));
        return;
      case FRAME.tombstones:
        this.#compaction.tombstones.restore(this.#tombstones(bytes));
        return;
      case FRAME.watermarks:
        this.#compaction.tombstones.watermarks.set(decodeWatermark(bytes));
        return;
      case FRAME.orphanWatch:
        this.#compaction.orphans.restoreSince(bytes.integer());
        return;
      case FRAME.orphanCandidates:
        this.#compaction.orphans.set(decodeCandidate(bytes));
        return;
      case FRAME.lastDeletion:
        this.#deletions.table.raise(bytes.integer());
        return;
      case FRAME.deletions:
        this.#deletions.table.set(decodeDeletion(bytes));
        return;
      case FRAME.ownerClaim:
        this.#ownerClaim = decodeClaim(bytes);
        return;
      default:
        throw new DataLossError(`unknown frame: type=${type}`);
    }
  }

  #currentPartition(): Partition {
    if (!this.#partition) throw new DataLossError("a frame comes before its partition");
    return this.#partition;
  }

  #row(bytes: ByteReader): void {
    const partition = this.#currentPartition();
    const row = partition.restoreRow(bytes, this.#names);
    this.#compaction.restoreBlock(partition.blockRef(row));
  }

  #head(bytes: ByteReader): void {
    const format = bytes.integer();
    if (format !== FORMAT)
      throw new UnsupportedVersionError("the snapshot", format, { oldest: FORMAT, newest: FORMAT });
    this.#lastLogTimeNanos = stampOf(bytes.bytes(8));
    this.#wallMs = bytes.integer();
  }

  #end(frameCount: number): void {
    if (frameCount !== this.#frameCount) throw new DataLossError("the snapshot has missing frames");
    this.#isComplete = true;
  }
}

/**
 * A snapshot numbers dataset descriptors (a tenant, a service and a list of profile types), those
 * lists and the types in the order in which its rows first use them. The first use of a number is
 * followed by what it stands for. So each name is written once, and the bytes do not depend on
 * blocks that have been removed.
 */
class NameEncoder {
  readonly #descriptors = new Map<SharedDescriptor, number>();
  readonly #lists = new Map<TypeList, number>();
  readonly #types = new Map<SharedType, number>();

  readonly writeDescriptor = (descriptor: SharedDescriptor, out: ByteWriter): void => {
    if (!writeNumber(this.#descriptors, descriptor, out)) return;
    out.string(descriptor.tenant);
    out.string(descriptor.service);
    if (!writeNumber(this.#lists, descriptor.list, out)) return;
    out.integer(descriptor.list.types.length);
    for (const type of descriptor.list.types)
      if (writeNumber(this.#types, type, out)) out.string(typeText(type.labels));
  };
}

function* contentFrames(capture: StateCapture): Generator<Uint8Array> {
  yield* frames(FRAME.head, [capture], (head, out) => {
    out.integer(FORMAT);
    out.bytes(stampBytes(head.lastLogTimeNanos));
    out.integer(head.wallMs);
  });
  const names = new NameEncoder();
  for (const [number, partition] of capture.partitions) yield* encodePartition(number, partition, names);
  yield* encodeCompaction(capture.compaction);
  yield* encodeOrphans(capture.compaction.orphans);
  yield* encodeDeletions(capture.deletions);
  yield* frames(FRAME.ownerClaim, [capture.ownerClaim].filter(isClaim), encodeClaim);
}

function* encodeOrphans({ sinceMs, candidates }: WatchCapture): Generator<Uint8Array> {
  if (sinceMs === undefined) return;
  yield* frames(FRAME.orphanWatch, [sinceMs], (value, out) => out.integer(value));
  yield* frames(FRAME.orphanCandidates, candidates, encodeCandidate);
}

function* encodeDeletions({ lastNumber, deletions }: DeletionsCapture): Generator<Uint8Array> {
  if (lastNumber === 0) return;
  yield* frames(FRAME.lastDeletion, [lastNumber], (value, out) => out.integer(value));
  yield* frames(FRAME.deletions, deletions, encodeDeletion);
}

/**
 * Encodes the compaction state. These frames must come after the frames that hold the blocks,
 * because the decoder starts by putting every block into a compaction queue. It then dequeues the
 * blocks that are in a job or quarantined.
 */
function* encodeCompaction({
  lastNumber,
  rebuildRequests,
  jobs,
  notes,
  leftOut,
  tombstones,
}: CompactionCapture): Generator<Uint8Array> {
  yield* frames(FRAME.compaction, [lastNumber, rebuildRequests], (value, out) => out.integer(value));
  yield* frames(FRAME.jobs, jobs, encodeJob);
  yield* frames(FRAME.blockNotes, notes, encodeNote);
  yield* frames(FRAME.leftOutBlocks, leftOut, encodeLeftOut);
  yield* frames(FRAME.tombstones, tombstones.all(), tombstoneEncoder());
  yield* frames(FRAME.watermarks, tombstones.watermarks, encodeWatermark);
}

function* encodePartition(
  number: number,
  capture: PartitionCapture,
  names: NameEncoder,
): Generator<Uint8Array> {
  const { partition } = capture;
  yield* frames(FRAME.partition, [number], (value, out) => out.integer(value));
  yield* frames(FRAME.rows, partition.rows(capture), (row, out) =>
    partition.encodeRow(row, names.writeDescriptor, out),
  );
  yield* frames(FRAME.lastIngest, capture.lastIngest, ([tenant, timeMs], out) => {
    out.string(tenant);
    out.integer(timeMs);
  });
}

function* frames<T>(
  type: number,
  items: Iterable<T>,
  encode: (item: T, out: ByteWriter) => void,
): Generator<Uint8Array> {
  const out = new ByteWriter();
  for (const item of items) {
    if (out.length === 0) out.integer(type);
    encode(item, out);
    if (out.length < FRAME_BYTES) continue;
    yield out.written().slice();
    out.clear();
  }
  if (out.length > 0) yield out.written().slice();
}

function stampBytes(stampNanos: bigint): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigInt64(0, stampNanos);
  return bytes;
}

function stampOf(bytes: Uint8Array): bigint {
  return new DataView(bytes.buffer, bytes.byteOffset, 8).getBigInt64(0);
}

/** Returns a reader for what one {@link NameEncoder} has written. */
function nameDecoder(names: SharedNames): DescriptorReader {
  const type = numbered((bytes) => names.type(known(parseTemplate(bytes.string()).sets[0])));
  const list = numbered((bytes) => names.list(Array.from({ length: bytes.integer() }, () => type(bytes))));
  return numbered((bytes) =>
    names.descriptor({ tenant: bytes.string(), service: bytes.string() }, list(bytes)),
  );
}

/** Writes the number of a value, and returns whether this is its first use. */
function writeNumber<T>(numbers: Map<T, number>, value: T, out: ByteWriter): boolean {
  const number = numbers.get(value);
  out.integer(number ?? numbers.size);
  if (number === undefined) numbers.set(value, numbers.size);
  return number === undefined;
}

/** Returns a reader of numbers, which calls `define` at the first use of each. */
function numbered<T>(define: (bytes: ByteReader) => T): (bytes: ByteReader) => T {
  const values: T[] = [];
  return (bytes) => {
    const number = bytes.integer();
    if (number === values.length) values.push(define(bytes));
    return known(values[number]);
  };
}
