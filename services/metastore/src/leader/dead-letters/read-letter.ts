import { fromBinary } from "@bufbuild/protobuf";
import type { BlockMeta } from "@hearth/block";
import { assertNever, UnavailableError } from "@hearth/errors";
import {
  blockKeyOfLetter,
  ObjectNotFoundError,
  type LetterKey,
  type ObjectInfo,
  type ObjectStore,
} from "@hearth/object-store";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import type { Clock, Random } from "@hearth/runtime";
import { checkWireBlock } from "../../block-index/check-wire-block.ts";
import { readBlock } from "../../bucket/read-block.ts";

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

/**
 * Reads the block metadata from a dead letter, which a writer leaves in the bucket if it cannot
 * register a segment. If that metadata is invalid, falls back to the copy stored in the block's own
 * object.
 *
 * @throws if the bucket returns a transient error or `signal` is aborted.
 */
export async function readLetter(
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

const NOT_THERE = { type: "rejected", reason: "the object of its block does not exist" } as const;

type Read = Exclude<LetterOutcome, { type: "gone" }>;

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
