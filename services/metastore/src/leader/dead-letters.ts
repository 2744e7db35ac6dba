import { type BlockMeta, packBlockMeta } from "@hearth/block";
import {
  DEAD_LETTERS_PREFIX,
  ObjectNotFoundError,
  parseObjectKey,
  rejectedLetterKey,
  type LetterKey,
  type ObjectStore,
  blockKeyOfLetter,
  type ObjectInfo,
} from "@hearth/object-store";
import type { Clock, Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { BlockRegistry } from "./proposals/block-registry.ts";
import type { RejectionReason } from "../compaction/compaction.ts";
import type { MetastoreMetrics } from "../metrics/metrics.ts";
import { fromBinary } from "@bufbuild/protobuf";
import { assertNever, UnavailableError } from "@hearth/errors";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import { checkWireBlock } from "../block-index/check-block.ts";
import { readBlock } from "../bucket/read-block.ts";

export interface DeadLetterDeps {
  readonly objectStore: ObjectStore;
  readonly registry: Pick<BlockRegistry, "register">;
  readonly metrics: Pick<MetastoreMetrics, "deadLetters">;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly random: Random;
}

/** The maximum number of blocks to register in one command. */
const BATCH = 64;

interface Letter {
  readonly key: string;
  readonly letter: LetterKey;
}

interface ReadableLetter extends Letter {
  readonly block: BlockMeta;
}

/**
 * Registers the block described by each dead letter (metadata that a writer could not register),
 * and then deletes the letter. A crash between the two steps is harmless, because registering a
 * block again is a no-op.
 *
 * A letter is also deleted if its block has since been compacted and removed, or if the block was
 * discarded as an orphan (an object that the index does not know) before the letter arrived. If the
 * block is rejected for any other reason, the letter is moved aside for an operator to inspect.
 *
 * @returns the number of letters that were found, without those that this build cannot read.
 * @throws if a bucket operation or the registration fails. The next call starts from the beginning.
 */
export async function recoverDeadLetters(deps: DeadLetterDeps, signal: AbortSignal): Promise<number> {
  let count = 0;
  let batch: ReadableLetter[] = [];
  for await (const entry of deps.objectStore.list(DEAD_LETTERS_PREFIX, {}, signal)) {
    const letter = entry.type === "object" ? parseObjectKey(entry.key) : undefined;
    if (entry.type !== "object" || letter?.type !== "deadLetter") continue;
    const found = { key: entry.key, letter };
    const outcome = await readLetter(deps, found, signal);
    if (outcome.type === "unsupported")
      deps.logger.error("a dead letter was left for another version", {
        key: entry.key,
        reason: outcome.reason,
      });
    else count++;
    if (outcome.type === "rejected") await putAside(deps, found, outcome.reason, signal);
    if (outcome.type !== "read") continue;
    batch.push({ ...found, block: outcome.block });
    if (batch.length < BATCH) continue;
    await registerLetters(deps, batch, signal);
    batch = [];
  }
  if (batch.length > 0) await registerLetters(deps, batch, signal);
  return count;
}

/**
 * Returns whether a dead letter can be deleted after an attempt to register its block.
 *
 * @param rejection - the reason the block was rejected, or undefined if it was registered.
 */
export function isSettled(rejection: RejectionReason | undefined): boolean {
  return !rejection || rejection.cause === "gone" || rejection.cause === "orphaned";
}

export interface LetterReaderDeps {
  readonly objectStore: Pick<ObjectStore, "get" | "getRange" | "head">;
  readonly clock: Clock;
  readonly random: Random;
}

export type LetterOutcome =
  /** The block can be registered. */
  | { readonly type: "read"; readonly block: BlockMeta }
  /** Another node has already removed the dead letter. */
  | { readonly type: "gone" }
  /** The block has a format that this build cannot read. */
  | { readonly type: "unsupported"; readonly reason: string }
  /** Neither the dead letter nor the block's object contains valid metadata. */
  | { readonly type: "rejected"; readonly reason: string };

const NOT_THERE = { type: "rejected", reason: "the object of its block does not exist" } as const;

type Read = Exclude<LetterOutcome, { type: "gone" }>;

async function registerLetters(
  deps: DeadLetterDeps,
  letters: readonly ReadableLetter[],
  signal: AbortSignal,
): Promise<void> {
  const packedBlocks = letters.map(({ block }) => packBlockMeta(block));
  let rejections;
  try {
    rejections = await deps.registry.register({ packedBlocks }, signal);
  } catch (error) {
    deps.metrics.deadLetters.inc({ status: "error" }, letters.length);
    throw error;
  }
  const rejected = new Map(rejections.map((rejection) => [rejection.block, rejection]));
  for (const letter of letters) {
    const rejection = rejected.get(letter.block.id);
    if (rejection && !isSettled(rejection)) {
      await putAside(deps, letter, rejection.reason, signal);
      continue;
    }
    const isGone = rejection?.cause === "gone";
    // `gone` means that the registry's HEAD request did not find the block's object. We confirm
    // that with a listing: if the object does exist, deleting the letter would leave it
    // unregistered, and it would be removed as an orphan.
    if (isGone && (await isListed(deps, blockKeyOfLetter(letter.letter), signal))) continue;
    await deps.objectStore.delete(letter.key, signal);
    deps.metrics.deadLetters.inc({ status: isGone ? "gone" : rejection ? "given_up" : "registered" });
    if (rejection?.cause === "orphaned")
      deps.logger.error(
        "lost the block of a dead letter: its object was removed as an orphan before the letter arrived",
        { key: letter.key },
      );
  }
}

async function isListed({ objectStore }: DeadLetterDeps, key: string, signal: AbortSignal): Promise<boolean> {
  const entries = await Array.fromAsync(objectStore.list(key.slice(0, key.lastIndexOf("/") + 1), {}, signal));
  return entries.some((entry) => entry.type === "object" && entry.key === key);
}

/**
 * Sets aside a dead letter that the metastore rejected, so that an operator can inspect it. We copy
 * the letter before deleting the original, so a crash between the two steps just causes the move to
 * be repeated.
 */
async function putAside(
  { objectStore, metrics, logger }: DeadLetterDeps,
  { key, letter }: Letter,
  reason: string,
  signal: AbortSignal,
): Promise<void> {
  const rejectedKey = rejectedLetterKey(letter);
  try {
    await objectStore.put(rejectedKey, await objectStore.get(key, signal), {}, signal);
  } catch (error) {
    // Another node has already moved or deleted the letter.
    if (error instanceof ObjectNotFoundError) return;
    throw error;
  }
  await objectStore.delete(key, signal);
  metrics.deadLetters.inc({ status: "rejected" });
  logger.error("a dead letter cannot be registered and was moved aside", { key: rejectedKey, reason });
}

/**
 * Reads the block metadata from a dead letter, which a writer leaves in the bucket if it cannot
 * register a segment. If that metadata is invalid, falls back to the copy stored in the block's own
 * object.
 *
 * @throws if the bucket returns a transient error or `signal` is aborted.
 */
async function readLetter(
  deps: LetterReaderDeps,
  { key, letter }: { key: string; letter: LetterKey },
  signal: AbortSignal,
): Promise<LetterOutcome> {
  let bytes;
  try {
    bytes = await deps.objectStore.get(key, signal);
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return { type: "gone" };
    throw error;
  }
  const read = decodeLetter(bytes, letter);
  if (read.type === "read") return read;
  const carried = await readCarriedMeta(deps, blockKeyOfLetter(letter), signal);
  return carried.type !== "rejected"
    ? carried
    : { type: "rejected", reason: `${read.reason}; ${carried.reason}` };
}

function decodeLetter(bytes: Uint8Array, letter: LetterKey): Read {
  let block;
  try {
    block = fromBinary(BlockMetaSchema, bytes);
  } catch {
    return { type: "rejected", reason: "its metadata cannot be decoded" };
  }
  if (block.id !== letter.id) return { type: "rejected", reason: "its metadata belongs to another block" };
  const checked = checkWireBlock(block);
  return checked.type === "valid"
    ? { type: "read", block: checked.block }
    : { type: "rejected", reason: checked.reason };
}

async function readCarriedMeta(deps: LetterReaderDeps, key: string, signal: AbortSignal): Promise<Read> {
  let info: ObjectInfo;
  try {
    info = await deps.objectStore.head(key, signal);
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return NOT_THERE;
    throw error;
  }
  const outcome = await readBlock(deps, { key, sizeBytes: info.sizeBytes }, signal);
  switch (outcome.type) {
    case "read":
      return { type: "read", block: outcome.meta };
    case "gone":
      return NOT_THERE;
    case "rejected": {
      const { kind, reason } = outcome.rejection;
      if (kind === "unsupported") return { type: kind, reason };
      if (kind === "unreadable") throw new UnavailableError(`${reason}: key=${key}`);
      return { type: "rejected", reason: `the object of its block is ${kind}: ${reason}` };
    }
    default:
      return assertNever(outcome);
  }
}
