import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { openBlockMeta } from "@hearth/block";
import { assertNever, invariant, isInRange, type VersionRange, InvalidArgumentError } from "@hearth/errors";
import {
  AddBlocksCommandSchema,
  ClaimBucketCommandSchema,
  CommandSchema,
  NoteOrphansCommandSchema,
  RecordDecisionsCommandSchema,
  RequestDeletionCommandSchema,
  type Command,
} from "@hearth/proto/hearth/metastore/v1";
import { orphanNotesFromWire, type OrphanNotes } from "../compaction/orphan-watch.ts";
import type { DeletionRequest } from "../deletions/deletion.ts";
import { requestFromWire, requestToWire } from "../deletions/deletion-codec.ts";
import { OWNER_ID, type BucketOwnerClaim } from "./owner-claim.ts";
import type { NewBlock } from "../block-index/block-record.ts";
import { checkPackedBlock, type CheckedBlock } from "../block-index/check-block.ts";
import type { Decision } from "../compaction/decision.ts";
import { decisionFromWire, decisionToWire } from "../compaction/decision-codec.ts";

/**
 * The version of the state machine. Increment it whenever a change could make old and new code
 * compute different states from the same log. This includes adding a command, changing a command's
 * effects, and adding to the digest (the hash of the state that nodes compare).
 * `recorded-log.test.ts` notices such changes. A change in `planning/` never needs a new version.
 */
export const STATE_VERSION = 16;
/** The state versions whose commands this build can encode and apply. A number is never reused. */
export const STATE_VERSIONS: VersionRange = { oldest: 16, newest: STATE_VERSION };
/**
 * The maximum size of an encoded command. The limit is checked before a command is proposed, and
 * again when it is applied.
 */
export const MAX_COMMAND_BYTES = 8 * 1024 * 1024;

export interface CommandEnvelope {
  /** One of {@link STATE_VERSIONS}, which every node in the group supports. */
  readonly version: number;
  /** The log time (see `Now`) of the command, in nanoseconds. */
  readonly stampNanos: bigint;
  /** How far the wall clock is ahead of the log time. The default is 0. */
  readonly clockOffsetMs?: number;
}

type CommandBody =
  | {
      readonly type: "add-blocks";
      readonly blocks: readonly CheckedBlock<NewBlock>[];
      /**
       * How many tombstones (records of removed blocks) the state had forgotten when the leader
       * checked that the objects exist. A tombstone forgotten since may be that of one of these
       * blocks. See `tombstones.ts`.
       */
      readonly forgottenCount: number;
      /** Set by a rebuild of the index, which registers blocks even if they have tombstones. */
      readonly isRestored: boolean;
    }
  | { readonly type: "record-decisions"; readonly decisions: readonly Decision[] }
  | { readonly type: "note-orphans"; readonly notes: OrphanNotes }
  | { readonly type: "request-deletion"; readonly request: DeletionRequest }
  | { readonly type: "claim-bucket"; readonly claim: BucketOwnerClaim };

export type DecodedCommand =
  | (CommandBody & { readonly stampNanos: bigint; readonly wallMs: number })
  | { readonly type: "invalid"; readonly reason: string }
  | { readonly type: "unsupported"; readonly version: number };

/**
 * Encodes a command that registers blocks. Repeating it is harmless, and gives the same result for
 * as long as a writer retries.
 *
 * @throws if `envelope.version` is not supported. The same is true of every encoder in this file.
 */
export function encodeRegistration(
  { forgottenCount, ...rest }: { packedBlocks: Uint8Array[]; forgottenCount: number; isRestored?: boolean },
  envelope: CommandEnvelope,
): Uint8Array {
  const value = create(AddBlocksCommandSchema, { ...rest, forgottenCount: BigInt(forgottenCount) });
  return encodeCommand({ case: "addBlocks", value }, envelope);
}

/** Encodes a command with the leader's decisions. An empty one only advances the time. */
export function encodeDecisions(decisions: readonly Decision[], envelope: CommandEnvelope): Uint8Array {
  const wire = decisions.map((decision) => ({ kind: decisionToWire(decision) }));
  const value = create(RecordDecisionsCommandSchema, { decisions: wire });
  return encodeCommand({ case: "recordDecisions", value }, envelope);
}

/** Encodes a command that records the orphaned objects found by a sweep of the bucket. */
export function encodeNoteOrphans(notes: OrphanNotes, envelope: CommandEnvelope): Uint8Array {
  const { objects, sweepStartMs, isLast, graceMs } = notes;
  const value = create(NoteOrphansCommandSchema, {
    objects: objects.map(({ id, tenant, shard, sizeBytes }) => ({
      block: id,
      tenant,
      shard,
      sizeBytes: BigInt(sizeBytes),
    })),
    sweepBeganMs: BigInt(sweepStartMs),
    isLast,
    graceMs: BigInt(graceMs),
  });
  return encodeCommand({ case: "noteOrphans", value }, envelope);
}

/** Encodes the command for a deletion that a user has requested. */
export function encodeRequestDeletion(request: DeletionRequest, envelope: CommandEnvelope): Uint8Array {
  const value = create(RequestDeletionCommandSchema, requestToWire(request));
  return encodeCommand({ case: "requestDeletion", value }, envelope);
}

/**
 * Encodes a command that records this metastore's owner ID, with which it marks the bucket as its
 * own.
 */
export function encodeClaimBucket(claim: BucketOwnerClaim, envelope: CommandEnvelope): Uint8Array {
  return encodeCommand({ case: "claimBucket", value: create(ClaimBucketCommandSchema, claim) }, envelope);
}

function encodeCommand(
  body: Command["body"],
  { version, stampNanos, clockOffsetMs = 0 }: CommandEnvelope,
): Uint8Array {
  invariant(isInRange(version, STATE_VERSIONS), `unknown command version: version=${version}`);
  return toBinary(
    CommandSchema,
    create(CommandSchema, { version, stampNanos, clockOffsetMs: BigInt(clockOffsetMs), body }),
  );
}

/**
 * Decodes a command from the log. This never throws. Malformed input is returned as an `invalid`
 * command.
 */
export function decodeCommand(bytes: Uint8Array): DecodedCommand {
  if (bytes.length > MAX_COMMAND_BYTES) return { type: "invalid", reason: "the command is too large" };
  let command;
  try {
    command = fromBinary(CommandSchema, bytes, { readUnknownFields: false });
  } catch {
    return { type: "invalid", reason: "the command cannot be decoded" };
  }
  const { version, stampNanos } = command;
  if (version === 0) return { type: "invalid", reason: "the command has no version" };
  if (!isInRange(version, STATE_VERSIONS)) return { type: "unsupported", version };
  const wallMs = Number(stampNanos / 1_000_000n + command.clockOffsetMs);
  const body = Number.isSafeInteger(wallMs) && wallMs >= 0 ? decodeBody(command.body) : "the time is invalid";
  return typeof body === "string" ? { type: "invalid", reason: body } : { ...body, stampNanos, wallMs };
}

/** Returns the body of a command, or the reason why it is invalid. */
function decodeBody(body: Command["body"]): CommandBody | string {
  switch (body.case) {
    case "addBlocks": {
      const { packedBlocks, forgottenCount, isRestored } = body.value;
      const blocks = packedBlocks.map((packed) => checkPackedBlock(packed, openBlockMeta));
      return { type: "add-blocks", blocks, forgottenCount: Number(forgottenCount), isRestored };
    }
    case "recordDecisions":
      try {
        return { type: "record-decisions", decisions: body.value.decisions.map(decisionFromWire) };
      } catch (error) {
        if (error instanceof InvalidArgumentError) return error.message;
        throw error;
      }
    case "noteOrphans": {
      const notes = orphanNotesFromWire(body.value);
      return typeof notes === "string" ? notes : { type: "note-orphans", notes };
    }
    case "requestDeletion": {
      const request = requestFromWire(body.value);
      return typeof request === "string" ? request : { type: "request-deletion", request };
    }
    case "claimBucket": {
      const { ownerId, takesOver } = body.value;
      return OWNER_ID.test(ownerId)
        ? { type: "claim-bucket", claim: { ownerId, takesOver } }
        : "the owner's ID is not 32 hexadecimal digits";
    }
    case undefined:
      return "the command has no body";
    default:
      return assertNever(body);
  }
}
