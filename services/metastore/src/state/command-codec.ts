import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { openBlockMeta } from "@hearth/block";
import { assertNever, invariant, isInRange, type VersionRange } from "@hearth/errors";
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
import { checkPackedBlock, type CheckedBlock } from "../block-index/check-wire-block.ts";

/**
 * The version of the state machine. Increment it whenever a change could make old and new code
 * compute different states from the same log. This includes adding a command, changing a command's
 * effects, adding to the digest, and rewording text that is stored in the state, such as the reason
 * for refusing or quarantining a block.
 */
export const STATE_VERSION = 10;
/** The state versions whose commands this build can encode and apply. A number is never reused. */
export const STATE_VERSIONS: VersionRange = { oldest: 10, newest: STATE_VERSION };
/**
 * The maximum size of an encoded command. The limit is checked before a command is proposed, and
 * again when it is applied.
 */
export const MAX_COMMAND_BYTES = 8 * 1024 * 1024;

export interface CommandEnvelope {
  /** One of {@link STATE_VERSIONS}, which every node in the group supports. */
  readonly version: number;
  /** The timestamp that the leader assigned to the command, in Unix nanoseconds. */
  readonly stampNanos: bigint;
}

type CommandBody =
  | {
      readonly type: "add-blocks";
      readonly blocks: readonly CheckedBlock<NewBlock>[];
      /** How many tombstones had been forgotten before the leader looked up the blocks' objects. */
      readonly forgottenCount: number;
    }
  | { readonly type: "poll-jobs"; readonly poll: Poll }
  | { readonly type: "expire-blocks"; readonly expiry: Expiry }
  | {
      readonly type: "release-blocks";
      /**
       * The IDs of the blocks to release from quarantine or drop from the index. When releasing, an
       * empty list selects all quarantined blocks.
       */
      readonly ids: readonly string[];
      /** Whether to remove the blocks from the index instead of releasing them from quarantine. */
      readonly givesUp: boolean;
    }
  | { readonly type: "note-orphans"; readonly notes: OrphanNotes }
  | { readonly type: "request-deletion"; readonly request: DeletionRequest }
  | { readonly type: "plan-tiers"; readonly plan: TierPlan }
  | { readonly type: "claim-bucket"; readonly claim: OwnerClaim };

export type DecodedCommand =
  | (CommandBody & Pick<CommandEnvelope, "stampNanos">)
  | { readonly type: "invalid"; readonly reason: string }
  | { readonly type: "unsupported"; readonly version: number };

/**
 * Encodes a command that registers blocks. Repeating it is harmless, and gives the same result for
 * as long as a writer retries.
 *
 * @throws if `envelope.version` is not supported. The same is true of every encoder in this file.
 */
export function encodeRegistration(
  { packedBlocks, forgottenCount }: { packedBlocks: Uint8Array[]; forgottenCount: number },
  envelope: CommandEnvelope,
): Uint8Array {
  const value = create(AddBlocksCommandSchema, { packedBlocks, forgottenCount: BigInt(forgottenCount) });
  return encodeCommand({ case: "addBlocks", value }, envelope);
}

/** Encodes the command that handles a compaction worker's `PollJobs` request. */
export function encodePollJobs(
  request: PollJobsRequest,
  settings: CompactionSettings,
  envelope: CommandEnvelope,
): Uint8Array {
  const value = create(PollJobsCommandSchema, { request, settings: settingsToWire(settings) });
  return encodeCommand({ case: "pollJobs", value }, envelope);
}

/** Encodes a command that removes expired blocks from the index. */
export function encodeExpireBlocks({ cutoffs, maxBlocks }: Expiry, envelope: CommandEnvelope): Uint8Array {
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
  const value = create(ReleaseBlocksCommandSchema, { blocks: [...ids], giveUp: givesUp });
  return encodeCommand({ case: "releaseBlocks", value }, envelope);
}

/** Encodes a command that records the orphaned objects found by a sweep of the bucket. */
export function encodeNoteOrphans(notes: OrphanNotes, envelope: CommandEnvelope): Uint8Array {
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
  const value = create(RequestDeletionCommandSchema, requestToWire(request));
  return encodeCommand({ case: "requestDeletion", value }, envelope);
}

/** Encodes a command that plans the compaction of past days' data into tiers. */
export function encodePlanTiers(plan: TierPlan, envelope: CommandEnvelope): Uint8Array {
  return encodeCommand({ case: "planTiers", value: tierPlanToWire(plan) }, envelope);
}

/** Encodes a command that records this metastore's owner ID, which it uses to claim the bucket. */
export function encodeClaimBucket(claim: OwnerClaim, envelope: CommandEnvelope): Uint8Array {
  return encodeCommand({ case: "claimBucket", value: create(ClaimBucketCommandSchema, claim) }, envelope);
}

function encodeCommand(body: Command["body"], { version, stampNanos }: CommandEnvelope): Uint8Array {
  invariant(isInRange(version, STATE_VERSIONS), `unknown command version: version=${version}`);
  return toBinary(CommandSchema, create(CommandSchema, { version, stampNanos, body }));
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
  switch (command.body.case) {
    case "addBlocks": {
      const { packedBlocks, forgottenCount } = command.body.value;
      const blocks = packedBlocks.map((packed) => checkPackedBlock(packed, openBlockMeta));
      return { type: "add-blocks", stampNanos, blocks, forgottenCount: Number(forgottenCount) };
    }
    case "pollJobs": {
      const poll = pollFromWire(command.body.value);
      return typeof poll === "string"
        ? { type: "invalid", reason: poll }
        : { type: "poll-jobs", stampNanos, poll };
    }
    case "expireBlocks": {
      const { cutoffs, maxBlocks } = command.body.value;
      const expiry = {
        cutoffs: new Map(cutoffs.map(({ tenant, beforeMs }) => [tenant, Number(beforeMs)])),
        maxBlocks,
      };
      return { type: "expire-blocks", stampNanos, expiry };
    }
    case "noteOrphans": {
      const notes = orphanNotesFromWire(command.body.value);
      return typeof notes === "string"
        ? { type: "invalid", reason: notes }
        : { type: "note-orphans", stampNanos, notes };
    }
    case "releaseBlocks": {
      const { blocks: ids, giveUp: givesUp } = command.body.value;
      return { type: "release-blocks", stampNanos, ids, givesUp };
    }
    case "requestDeletion": {
      const request = requestFromWire(command.body.value);
      return typeof request === "string"
        ? { type: "invalid", reason: request }
        : { type: "request-deletion", stampNanos, request };
    }
    case "planTiers": {
      const plan = tierPlanFromWire(command.body.value);
      return typeof plan === "string"
        ? { type: "invalid", reason: plan }
        : { type: "plan-tiers", stampNanos, plan };
    }
    case "claimBucket": {
      const { ownerId, takesOver } = command.body.value;
      return OWNER_ID.test(ownerId)
        ? { type: "claim-bucket", stampNanos, claim: { ownerId, takesOver } }
        : { type: "invalid", reason: "the owner's ID is not 32 hexadecimal digits" };
    }
    case undefined:
      return { type: "invalid", reason: "the command has no body" };
    default:
      return assertNever(command.body);
  }
}
