import { rollupPeriodOf } from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import type { ByteReader, ByteWriter } from "@hearth/columns";
import type { BlockNote } from "./block-notes.ts";
import type { Job } from "./job-table.ts";
import type { Tombstone } from "../block-index/tombstone-records.ts";
import type { Watermark } from "../block-index/watermarks.ts";

/**
 * Encodes and decodes the jobs, block notes, tombstones and watermarks in snapshots. The
 * decoders throw {@link DataLossError} if the data is truncated or has an unknown type tag.
 */

const JOB = { compaction: 1, removal: 2 } as const;
/** The bit masks for the flags of an encoded tombstone. */
const TOMBSTONE = { isTaken: 1, isOrphan: 2, isUnwanted: 4 } as const;
const NOTE = { solo: 1, quarantined: 2 } as const;

export function encodeJob(job: Job, out: ByteWriter): void {
  out.integer(JOB[job.type]);
  out.integer(job.number);
  out.integer(job.token);
  out.string(job.worker);
  out.integer(job.leaseEndsMs);
  out.integer(job.failures);
  out.integer(job.setback ? 1 : 0);
  if (job.setback) {
    out.integer(job.setback.count);
    out.integer(job.setback.untilMs);
    out.string(job.setback.reason);
  }
  out.integer(job.blocks.length);
  for (const id of job.blocks) out.string(id);
  if (job.type === "removal") return;
  out.string(job.tenant);
  out.integer(job.shard);
  out.integer(job.level);
  out.integer(job.sizeBytes);
  out.integer(job.isRewrite ? 1 : 0);
  out.integer(job.deletionsUpTo);
  out.integer(job.outputLevel);
  if (job.period) out.integer(job.period.startMs);
}

export function decodeJob(bytes: ByteReader): Job {
  const type = bytes.integer();
  const assignment = {
    number: bytes.integer(),
    token: bytes.integer(),
    worker: bytes.string(),
    leaseEndsMs: bytes.integer(),
    failures: bytes.integer(),
    ...(bytes.integer() === 1 && {
      setback: { count: bytes.integer(), untilMs: bytes.integer(), reason: bytes.string() },
    }),
  };
  const blocks: string[] = [];
  for (let left = bytes.integer(); left > 0; left--) blocks.push(bytes.string());
  if (type === JOB.removal) return { type: "removal", ...assignment, blocks };
  if (type !== JOB.compaction) throw new DataLossError(`unknown job: type=${type}`);
  const tenant = bytes.string();
  const shard = bytes.integer();
  const level = bytes.integer();
  const sizeBytes = bytes.integer();
  const isRewrite = bytes.integer() === 1;
  const deletionsUpTo = bytes.integer();
  const outputLevel = bytes.integer();
  const job = { type: "compaction" as const, ...assignment, blocks, tenant, shard, level, sizeBytes };
  const period = blocks.length === 0 && rollupPeriodOf(outputLevel, bytes.integer());
  return { ...job, isRewrite, deletionsUpTo, outputLevel, ...(period && { period }) };
}

export function encodeNote([id, note]: readonly [string, BlockNote], out: ByteWriter): void {
  out.string(id);
  out.integer(NOTE[note.type]);
  if (note.type === "solo") return;
  out.string(note.reason);
  out.integer(note.sinceMs);
}

export function decodeNote(bytes: ByteReader): [id: string, note: BlockNote] {
  const id = bytes.string();
  const type = bytes.integer();
  if (type === NOTE.solo) return [id, { type: "solo" }];
  if (type !== NOTE.quarantined) throw new DataLossError(`unknown note: type=${type}`);
  return [id, { type: "quarantined", reason: bytes.string(), sinceMs: bytes.integer() }];
}

export function encodeTombstone(tombstone: Tombstone, out: ByteWriter): void {
  out.string(tombstone.id);
  out.string(tombstone.tenant);
  out.integer(tombstone.shard);
  out.integer(tombstone.level);
  out.integer(tombstone.sizeBytes);
  out.integer(tombstone.sinceMs);
  out.integer(tombstone.removedMs === undefined ? 0 : tombstone.removedMs + 1);
  const { isTaken, isOrphan, isUnwanted } = tombstone;
  out.integer(
    (isTaken ? TOMBSTONE.isTaken : 0) +
      (isOrphan ? TOMBSTONE.isOrphan : 0) +
      (isUnwanted ? TOMBSTONE.isUnwanted : 0),
  );
}

export function decodeTombstone(bytes: ByteReader): Tombstone {
  const id = bytes.string();
  const tenant = bytes.string();
  const shard = bytes.integer();
  const level = bytes.integer();
  const sizeBytes = bytes.integer();
  const sinceMs = bytes.integer();
  const removed = bytes.integer();
  const flags = bytes.integer();
  const isTaken = (flags & TOMBSTONE.isTaken) !== 0;
  const isOrphan = (flags & TOMBSTONE.isOrphan) !== 0;
  const isUnwanted = (flags & TOMBSTONE.isUnwanted) !== 0;
  const removedMs = removed === 0 ? undefined : removed - 1;
  return { id, tenant, shard, level, sizeBytes, sinceMs, removedMs, isTaken, isOrphan, isUnwanted };
}

export function encodeWatermark({ shard, level, timeMs, forgottenCount }: Watermark, out: ByteWriter): void {
  for (const number of [shard, level, timeMs, forgottenCount]) out.integer(number);
}

export function decodeWatermark(bytes: ByteReader): Watermark {
  return {
    shard: bytes.integer(),
    level: bytes.integer(),
    timeMs: bytes.integer(),
    forgottenCount: bytes.integer(),
  };
}
