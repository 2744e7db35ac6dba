import { isDeepStrictEqual } from "node:util";
import { rollupPeriodOf, kindOfLevel, targetKindOfLevel } from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import type { ByteReader, ByteWriter } from "@hearth/columns";
import type { BlockNote } from "./block-notes.ts";
import { LEFT_OUT_PROBLEMS, type LeftOutBlock } from "./left-out-blocks.ts";
import type { Job } from "./job-table.ts";
import { type Tombstone, TOMBSTONE_CAUSES } from "../block-index/tombstone-records.ts";
import type { Watermark } from "../block-index/tombstones.ts";

/**
 * Encodes and decodes the jobs, block notes (quarantined, or to be merged alone), tombstones and
 * watermarks (which summarize forgotten tombstones) in snapshots. The decoders throw {@link
 * DataLossError} if the data is truncated or has an unknown type tag.
 */

const JOB = { compaction: 1, removal: 2 } as const;
const NOTE = { solo: 1, quarantined: 2, missing: 3 } as const;

export function encodeJob(job: Job, out: ByteWriter): void {
  out.integer(JOB[job.type]);
  out.integer(job.number);
  out.integer(job.token);
  out.string(job.worker);
  out.integer(job.leaseEndsMs);
  out.integer(job.failures);
  out.integer(job.backoff ? 1 : 0);
  if (job.backoff) {
    out.integer(job.backoff.count);
    out.integer(job.backoff.untilMs);
    out.string(job.backoff.reason);
  }
  out.integer(job.blocks.length);
  for (const id of job.blocks) out.string(id);
  if (job.type === "removal") return;
  out.string(job.tenant);
  out.integer(job.shard);
  out.integer(job.kind.storedLevel);
  out.integer(job.sizeBytes);
  out.integer(job.isRewrite ? 1 : 0);
  out.integer(job.deletionsUpTo);
  out.integer(job.targetKind?.storedLevel ?? 0);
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
      backoff: { count: bytes.integer(), untilMs: bytes.integer(), reason: bytes.string() },
    }),
  };
  const blocks: string[] = [];
  for (let left = bytes.integer(); left > 0; left--) blocks.push(bytes.string());
  if (type === JOB.removal) return { type: "removal", ...assignment, blocks };
  if (type !== JOB.compaction) throw new DataLossError(`unknown job: type=${type}`);
  const tenant = bytes.string();
  const shard = bytes.integer();
  const kind = kindOfLevel(bytes.integer());
  const sizeBytes = bytes.integer();
  const isRewrite = bytes.integer() === 1;
  const deletionsUpTo = bytes.integer();
  const targetKind = targetKindOfLevel(bytes.integer());
  const job = { type: "compaction" as const, ...assignment, blocks, tenant, shard, kind, sizeBytes };
  // Only a rollup job lists no blocks, and only it has a period.
  const period = blocks.length === 0 && rollupPeriodOf(targetKind ?? kind, bytes.integer());
  return { ...job, isRewrite, deletionsUpTo, targetKind, ...(period && { period }) };
}

export function encodeNote([id, note]: readonly [string, BlockNote], out: ByteWriter): void {
  out.string(id);
  out.integer(note.type === "quarantined" && note.isMissing ? NOTE.missing : NOTE[note.type]);
  if (note.type === "solo") return;
  out.string(note.reason);
  out.integer(note.sinceMs);
}

export function decodeNote(bytes: ByteReader): [id: string, note: BlockNote] {
  const id = bytes.string();
  const type = bytes.integer();
  if (type === NOTE.solo) return [id, { type: "solo" }];
  if (type !== NOTE.quarantined && type !== NOTE.missing)
    throw new DataLossError(`unknown note: type=${type}`);
  const note = { type: "quarantined", reason: bytes.string(), sinceMs: bytes.integer() } as const;
  return [id, type === NOTE.missing ? { ...note, isMissing: true } : note];
}

export function encodeLeftOut(block: LeftOutBlock, out: ByteWriter): void {
  const { id, tenant, reason, problem, shard, kind, sizeBytes, minTimeMs, maxTimeMs, sinceMs } = block;
  for (const text of [id, tenant, reason]) out.string(text);
  out.integer(LEFT_OUT_PROBLEMS.indexOf(problem));
  for (const number of [shard, kind.storedLevel, sizeBytes, minTimeMs, maxTimeMs, sinceMs])
    out.integer(number);
}

export function decodeLeftOut(bytes: ByteReader): LeftOutBlock {
  const texts = { id: bytes.string(), tenant: bytes.string(), reason: bytes.string() };
  const problem = LEFT_OUT_PROBLEMS[bytes.integer()];
  if (problem === undefined) throw new DataLossError(`a block has an unknown problem: block=${texts.id}`);
  const place = { shard: bytes.integer(), kind: kindOfLevel(bytes.integer()), sizeBytes: bytes.integer() };
  const times = { minTimeMs: bytes.integer(), maxTimeMs: bytes.integer(), sinceMs: bytes.integer() };
  return { ...texts, problem, ...place, ...times };
}

/** Returns an encoder that omits `replacements` if the previous tombstone has the same ones. */
export function tombstoneEncoder(): (tombstone: Tombstone, out: ByteWriter) => void {
  let previous: readonly string[] = [];
  return (
    { id, tenant, shard, kind, sizeBytes, sinceMs, removedMs, isAssigned, cause, replacements },
    out,
  ) => {
    out.string(id);
    out.string(tenant);
    for (const number of [shard, kind.storedLevel, sizeBytes, sinceMs]) out.integer(number);
    out.integer(removedMs === undefined ? 0 : removedMs + 1);
    out.integer(isAssigned ? 1 : 0);
    out.integer(TOMBSTONE_CAUSES.indexOf(cause));
    const isRepeated = isDeepStrictEqual(replacements, previous);
    out.integer(isRepeated ? 0 : replacements.length + 1);
    if (!isRepeated) for (const replacement of replacements) out.string(replacement);
    previous = replacements;
  };
}

/** Returns a decoder for what one {@link tombstoneEncoder} has written. */
export function tombstoneDecoder(): (bytes: ByteReader) => Tombstone {
  let replacements: readonly string[] = [];
  return (bytes) => {
    const id = bytes.string();
    const tenant = bytes.string();
    const shard = bytes.integer();
    const kind = kindOfLevel(bytes.integer());
    const sizeBytes = bytes.integer();
    const sinceMs = bytes.integer();
    const removed = bytes.integer();
    const isAssigned = bytes.integer() === 1;
    const cause = TOMBSTONE_CAUSES[bytes.integer()];
    if (cause === undefined) throw new DataLossError(`a tombstone has an unknown cause: block=${id}`);
    const length = bytes.integer() - 1;
    if (length >= 0) replacements = Array.from({ length }, () => bytes.string());
    const removedMs = removed === 0 ? undefined : removed - 1;
    return { id, tenant, shard, kind, sizeBytes, sinceMs, removedMs, isAssigned, cause, replacements };
  };
}

export function encodeWatermark({ shard, kind, timeMs, forgottenCount }: Watermark, out: ByteWriter): void {
  for (const number of [shard, kind.storedLevel, timeMs, forgottenCount]) out.integer(number);
}

export function decodeWatermark(bytes: ByteReader): Watermark {
  return {
    shard: bytes.integer(),
    kind: kindOfLevel(bytes.integer()),
    timeMs: bytes.integer(),
    forgottenCount: bytes.integer(),
  };
}
