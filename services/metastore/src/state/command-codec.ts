import { crc32 } from "node:zlib";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { type BlockMeta, blockMetaToWire, openBlockMeta, packBlockMeta } from "@hearth/block";
import { assertNever, invariant } from "@hearth/errors";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import {
  AddBlocksCommandSchema,
  ClaimBucketCommandSchema,
  CommandSchema,
  ExpireBlocksCommandSchema,
  NoteOrphansCommandSchema,
  PollJobsCommandSchema,
  ReleaseBlocksCommandSchema,
  RequestDeletionCommandSchema,
  type Command,
  type PollJobsRequest,
} from "@hearth/proto/hearth/metastore/v1";
import type { CompactionSettings } from "../compaction/compaction-settings.ts";
import type { Expiry } from "../compaction/expiry.ts";
import type { Poll } from "../compaction/poll.ts";
import { pollFromWire, settingsToWire } from "../compaction/poll-codec.ts";
import { orphanNotesFromWire, type OrphanNotes } from "../compaction/orphans/orphan-notes.ts";
import type { DeletionRequest } from "../deletions/deletion.ts";
import { requestFromWire, requestToWire } from "../deletions/request-codec.ts";
import { OWNER_ID, type OwnerClaim } from "./owner-claim.ts";
import { tierPlanFromWire, tierPlanToWire, type TierPlan } from "../compaction/tier-plan.ts";
import type { NewBlock } from "../block-index/block-record.ts";
import { checkPackedBlock, checkWireBlock, type CheckedBlock } from "../block-index/check-wire-block.ts";

/**
 * The version of the state machine. Increment it whenever a change could make old and new code
 * compute different states from the same log. This includes adding a command, changing a command's
 * effects, adding to the digest, and rewording text that is stored in the state, such as the reason
 * for refusing or quarantining a block.
 */
export const STATE_VERSION = 7;
/** The oldest command version that this build can encode. The newest is {@link STATE_VERSION}. */
export const OLDEST_COMMAND_VERSION = 1;
/**
 * The first command version in which workers can poll for compaction jobs and blocks can be
 * expired.
 */
export const COMPACTION_VERSION = 2;
/** The first command version that supports recording orphaned objects. */
export const ORPHANS_VERSION = 3;
/** The first command version that supports releasing blocks from quarantine. */
export const RELEASE_VERSION = 3;
/**
 * The first command version that preserves a block's optional sections. Older versions do not
 * recognize the field that lists these sections.
 */
export const OPTIONAL_SECTIONS_VERSION = 3;
/** The first command version that supports user-requested deletions. */
export const DELETION_VERSION = 3;
/**
 * The first command version that supports compacting old data into tiers. This version also allows
 * a block to be compacted on its own when there is nothing to merge it with.
 */
export const TIERS_VERSION = 4;
/** The first command version that supports dropping lost blocks from the index. */
export const GIVE_UP_VERSION = 5;
/** The first command version in which a metastore can claim ownership of its bucket. */
export const OWNER_VERSION = 5;
/** The first command version in which a deletion can be restored from its record in the bucket. */
export const RESTORED_DELETION_VERSION = 6;
/**
 * The first command version with the changes that let one metastore serve a thousand writers:
 * packed registrations, compact tombstones and segments of block format 3.
 */
export const SCALE_VERSION = 7;
export const REQUEST_ID_BYTES = 16;
/**
 * The maximum size of an encoded command. The limit is checked before a command is proposed, and
 * again when it is applied.
 */
export const MAX_COMMAND_BYTES = 8 * 1024 * 1024;

/**
 * The lowest protobuf field number that belongs to a command's body. Fields with lower numbers make
 * up the envelope.
 */
const FIRST_BODY_FIELD = CommandSchema.field.addBlocks.number;

export interface CommandEnvelope {
  /**
   * The command version, between {@link OLDEST_COMMAND_VERSION} and {@link STATE_VERSION}
   * inclusive. Every node in the group must support this version.
   */
  readonly version: number;
  /** The timestamp that the leader assigned to the command, in Unix nanoseconds. */
  readonly stampNanos: bigint;
  /**
   * The ID used to detect retries. It is {@link REQUEST_ID_BYTES} bytes long, or empty for commands
   * that are never retried.
   */
  readonly requestId: Uint8Array;
}

export type DecodedCommand =
  | {
      readonly type: "add-blocks";
      readonly stampNanos: bigint;
      /**
       * The request ID as a string of {@link REQUEST_ID_BYTES} Latin-1 characters, or an empty
       * string if the command has no ID.
       */
      readonly requestId: string;
      readonly bodyCrc: number;
      readonly blocks: readonly CheckedBlock<NewBlock>[];
      /** How many tombstones had been forgotten before the leader looked up the blocks' objects. */
      readonly forgottenCount: number;
    }
  | {
      readonly type: "poll-jobs";
      readonly stampNanos: bigint;
      readonly requestId: string;
      readonly bodyCrc: number;
      readonly poll: Poll;
    }
  | {
      readonly type: "expire-blocks";
      readonly stampNanos: bigint;
      readonly requestId: string;
      readonly bodyCrc: number;
      readonly expiry: Expiry;
    }
  | {
      readonly type: "release-blocks";
      readonly stampNanos: bigint;
      readonly requestId: string;
      readonly bodyCrc: number;
      /**
       * The IDs of the blocks to release from quarantine or drop from the index. When releasing, an
       * empty list selects all quarantined blocks.
       */
      readonly ids: readonly string[];
      /** Whether to remove the blocks from the index instead of releasing them from quarantine. */
      readonly givesUp: boolean;
    }
  | {
      readonly type: "note-orphans";
      readonly stampNanos: bigint;
      readonly requestId: string;
      readonly bodyCrc: number;
      readonly notes: OrphanNotes;
    }
  | {
      readonly type: "request-deletion";
      readonly stampNanos: bigint;
      readonly requestId: string;
      readonly bodyCrc: number;
      readonly request: DeletionRequest;
    }
  | {
      readonly type: "plan-tiers";
      readonly stampNanos: bigint;
      readonly requestId: string;
      readonly bodyCrc: number;
      readonly plan: TierPlan;
    }
  | {
      readonly type: "claim-bucket";
      readonly stampNanos: bigint;
      readonly requestId: string;
      readonly bodyCrc: number;
      readonly claim: OwnerClaim;
    }
  | { readonly type: "invalid"; readonly reason: string }
  | { readonly type: "unsupported"; readonly version: number };

/** A block that the leader has checked. */
export interface ValidBlock {
  readonly block: BlockMeta;
  /** The block's packed metadata, if it arrived in that form. */
  readonly packed?: Uint8Array;
}

/**
 * Encodes a command that registers blocks, in the cheapest form that its version allows.
 *
 * `forgottenCount` is part of every version, because a new leader writes old commands until all
 * members have responded. It is 0 as long as there may be nodes that don't know it.
 *
 * A packed command has no request ID, so its result is not remembered. Repeating it is harmless,
 * and gives the same result for as long as a writer retries.
 */
export function encodeRegistration(
  { blocks, forgottenCount }: { blocks: readonly ValidBlock[]; forgottenCount: number },
  envelope: CommandEnvelope,
): Uint8Array {
  const value = create(AddBlocksCommandSchema, { forgottenCount: BigInt(forgottenCount) });
  if (envelope.version < SCALE_VERSION) {
    value.blocks = blocks.map(({ block }) => blockMetaToWire(block));
    return encodeCommand({ case: "addBlocks", value }, envelope);
  }
  value.packedBlocks = blocks.map(({ block, packed }) => packed ?? packBlockMeta(block));
  return encodeCommand({ case: "addBlocks", value }, { ...envelope, requestId: new Uint8Array() });
}

/**
 * Encodes a command that registers blocks, in the form that every version can apply.
 *
 * @throws if `envelope.version` is not supported. The same is true of every encoder in this file.
 */
export function encodeAddBlocks(blocks: readonly WireBlockMeta[], envelope: CommandEnvelope): Uint8Array {
  const value = create(AddBlocksCommandSchema, { blocks: [...blocks] });
  return encodeCommand({ case: "addBlocks", value }, envelope);
}

/** Encodes the command that handles a compaction worker's `PollJobs` request. */
export function encodePollJobs(
  request: PollJobsRequest,
  settings: CompactionSettings,
  envelope: CommandEnvelope,
): Uint8Array {
  invariant(
    envelope.version >= COMPACTION_VERSION,
    `polls need a newer command version: version=${envelope.version}`,
  );
  const value = create(PollJobsCommandSchema, {
    request,
    settings: settingsToWire(settingsInVersion(settings, envelope.version)),
  });
  return encodeCommand({ case: "pollJobs", value }, envelope);
}

/**
 * Returns the settings to use with the given command version. Features that the version does not
 * support are turned off.
 */
export function settingsInVersion(settings: CompactionSettings, version: number): CompactionSettings {
  return version < TIERS_VERSION ? { ...settings, loneAgeMs: 0 } : settings;
}

/** Encodes a command that removes expired blocks from the index. */
export function encodeExpireBlocks({ cutoffs, maxBlocks }: Expiry, envelope: CommandEnvelope): Uint8Array {
  invariant(
    envelope.version >= COMPACTION_VERSION,
    `expiring blocks needs a newer command version: version=${envelope.version}`,
  );
  const value = create(ExpireBlocksCommandSchema, {
    cutoffs: [...cutoffs].map(([tenant, beforeMs]) => ({ tenant, beforeMs: BigInt(beforeMs) })),
    maxBlocks,
  });
  return encodeCommand({ case: "expireBlocks", value }, envelope);
}

/**
 * Encodes a command that releases blocks from quarantine. An empty `ids` list releases all
 * quarantined blocks. If `givesUp` is set, the command instead treats the listed blocks as lost and
 * drops them from the index.
 */
export function encodeReleaseBlocks(
  ids: readonly string[],
  envelope: CommandEnvelope,
  { givesUp } = { givesUp: false },
): Uint8Array {
  invariant(
    envelope.version >= (givesUp ? GIVE_UP_VERSION : RELEASE_VERSION),
    `releasing blocks needs a newer command version: version=${envelope.version}`,
  );
  const value = create(ReleaseBlocksCommandSchema, { blocks: [...ids], giveUp: givesUp });
  return encodeCommand({ case: "releaseBlocks", value }, envelope);
}

/** Encodes a command that records the orphaned objects found by a sweep of the bucket. */
export function encodeNoteOrphans(notes: OrphanNotes, envelope: CommandEnvelope): Uint8Array {
  invariant(
    envelope.version >= ORPHANS_VERSION,
    `noting orphans needs a newer command version: version=${envelope.version}`,
  );
  const { objects, sweepStartMs, isLast, graceMs, includesOld } = notes;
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
    includesOld,
  });
  return encodeCommand({ case: "noteOrphans", value }, envelope);
}

/** Encodes the command for a deletion that a user has requested. */
export function encodeRequestDeletion(request: DeletionRequest, envelope: CommandEnvelope): Uint8Array {
  invariant(
    envelope.version >= DELETION_VERSION,
    `deletions need a newer command version: version=${envelope.version}`,
  );
  const value = create(RequestDeletionCommandSchema, requestToWire(request));
  return encodeCommand({ case: "requestDeletion", value }, envelope);
}

/** Encodes a command that plans the compaction of past days' data into tiers. */
export function encodePlanTiers(plan: TierPlan, envelope: CommandEnvelope): Uint8Array {
  invariant(
    envelope.version >= TIERS_VERSION,
    `tiers need a newer command version: version=${envelope.version}`,
  );
  return encodeCommand({ case: "planTiers", value: tierPlanToWire(plan) }, envelope);
}

/** Encodes a command that records this metastore's owner ID, which it uses to claim the bucket. */
export function encodeClaimBucket(claim: OwnerClaim, envelope: CommandEnvelope): Uint8Array {
  invariant(
    envelope.version >= OWNER_VERSION,
    `claiming the bucket needs a newer command version: version=${envelope.version}`,
  );
  return encodeCommand({ case: "claimBucket", value: create(ClaimBucketCommandSchema, claim) }, envelope);
}

function encodeCommand(
  body: Command["body"],
  { version, stampNanos, requestId }: CommandEnvelope,
): Uint8Array {
  const isKnown = version >= OLDEST_COMMAND_VERSION && version <= STATE_VERSION;
  invariant(isKnown, `unknown command version: version=${version}`);
  return toBinary(CommandSchema, create(CommandSchema, { version, stampNanos, requestId, body }));
}

/**
 * Decodes a command from the log. This never throws. Malformed input is returned as an `invalid`
 * command.
 */
export function decodeCommand(bytes: Uint8Array): DecodedCommand {
  if (bytes.length > MAX_COMMAND_BYTES) return { type: "invalid", reason: "the command is too large" };
  let command;
  let bodyCrc;
  try {
    command = fromBinary(CommandSchema, bytes, { readUnknownFields: false });
    // Only a command with a request ID needs the checksum, but computing it also refuses some
    // malformed commands, which must stay so for old versions.
    bodyCrc = command.version < SCALE_VERSION || command.requestId.length > 0 ? crcOfBody(bytes) : 0;
  } catch {
    return { type: "invalid", reason: "the command cannot be decoded" };
  }
  if (command.version > STATE_VERSION) return { type: "unsupported", version: command.version };
  if (command.version < 1) return { type: "invalid", reason: "the command has no version" };
  const idLength = command.requestId.length;
  if (idLength !== 0 && idLength !== REQUEST_ID_BYTES) {
    return { type: "invalid", reason: "the request id is not 16 bytes long" };
  }
  if (command.version < OPTIONAL_SECTIONS_VERSION) dropOptionalSections(command);
  if (command.version < TIERS_VERSION) dropSums(command);
  const requestId = idLength === 0 ? "" : String.fromCharCode(...command.requestId);
  const envelope = { stampNanos: command.stampNanos, requestId, bodyCrc };
  switch (command.body.case) {
    case "addBlocks": {
      const blocks: CheckedBlock<NewBlock>[] = command.body.value.blocks.map(checkWireBlock);
      if (command.version >= SCALE_VERSION)
        for (const packed of command.body.value.packedBlocks)
          blocks.push(checkPackedBlock(packed, openBlockMeta));
      const forgottenCount = Number(command.body.value.forgottenCount);
      // This is the most frequent command, and spreading the envelope is slow.
      return {
        type: "add-blocks",
        stampNanos: command.stampNanos,
        requestId,
        bodyCrc,
        blocks,
        forgottenCount,
      };
    }
    case "pollJobs": {
      const poll = pollFromWire(command.body.value);
      return typeof poll === "string"
        ? { type: "invalid", reason: poll }
        : {
            type: "poll-jobs",
            ...envelope,
            poll: { ...poll, raisesWatermarks: command.version >= SCALE_VERSION },
          };
    }
    case "expireBlocks": {
      const { cutoffs, maxBlocks } = command.body.value;
      const expiry = {
        cutoffs: new Map(cutoffs.map(({ tenant, beforeMs }) => [tenant, Number(beforeMs)])),
        maxBlocks,
      };
      return { type: "expire-blocks", ...envelope, expiry };
    }
    case "noteOrphans": {
      const notes = orphanNotesFromWire(command.body.value);
      return typeof notes === "string"
        ? { type: "invalid", reason: notes }
        : { type: "note-orphans", ...envelope, notes };
    }
    case "releaseBlocks": {
      const { blocks: ids, giveUp: givesUp } = command.body.value;
      return { type: "release-blocks", ...envelope, ids, givesUp };
    }
    case "requestDeletion": {
      if (command.version < RESTORED_DELETION_VERSION) command.body.value.restoredNumber = 0n;
      const request = requestFromWire(command.body.value);
      return typeof request === "string"
        ? { type: "invalid", reason: request }
        : { type: "request-deletion", ...envelope, request };
    }
    case "planTiers": {
      const plan = tierPlanFromWire(command.body.value);
      return typeof plan === "string"
        ? { type: "invalid", reason: plan }
        : { type: "plan-tiers", ...envelope, plan };
    }
    case "claimBucket": {
      const { ownerId, takesOver } = command.body.value;
      return OWNER_ID.test(ownerId)
        ? { type: "claim-bucket", ...envelope, claim: { ownerId, takesOver } }
        : { type: "invalid", reason: "the owner's ID is not 32 hexadecimal digits" };
    }
    case undefined:
      return { type: "invalid", reason: "the command has no body" };
    default:
      return assertNever(command.body);
  }
}

/**
 * Strips the optional sections from a command's blocks. Nodes running an older version do not
 * decode these sections, so newer nodes must ignore them too in order to reach the same state.
 */
function dropOptionalSections({ body }: Command): void {
  for (const { datasets } of blocksOf(body)) for (const dataset of datasets) dataset.optionalSections = [];
}

/**
 * Clears the poll command fields that were introduced in {@link TIERS_VERSION}. A worker may send
 * these fields before all metastore nodes have been upgraded. Nodes that have not been upgraded
 * ignore the fields, so upgraded nodes must do the same to keep their states identical.
 */
function dropSums({ body }: Command): void {
  if (body.case !== "pollJobs") return;
  const { request, settings } = body.value;
  if (settings) settings.loneAgeMs = 0n;
  if (!request) return;
  request.sumsRows = false;
  for (const { outcome } of request.reports) {
    if (outcome.case === "compacted") outcome.value.summedRows = 0n;
  }
}

function blocksOf(body: Command["body"]): readonly WireBlockMeta[] {
  if (body.case === "addBlocks") return body.value.blocks;
  const reports = body.case === "pollJobs" ? (body.value.request?.reports ?? []) : [];
  return reports.flatMap(({ outcome }) => (outcome.case === "compacted" ? outcome.value.outputs : []));
}

/**
 * Returns the CRC-32 of a command's body, leaving out the envelope fields.
 *
 * @throws if the bytes are not a valid message.
 */
function crcOfBody(bytes: Uint8Array): number {
  const reader = new BinaryReader(bytes);
  let crc = 0;
  while (reader.pos < reader.len) {
    const [fieldNumber, wireType] = reader.tag();
    const start = reader.pos;
    reader.skip(wireType, fieldNumber);
    if (fieldNumber >= FIRST_BODY_FIELD) crc = crc32(bytes.subarray(start, reader.pos), crc);
  }
  return crc;
}
