import type { OrphansNoted } from "../compaction/orphan-watch.ts";
import { type BucketOwnerClaim, applyClaim, hashClaim, isClaim, NO_CLAIM } from "./owner-claim.ts";
import { type RequestOutcome, Deletions, type DeletionsCapture } from "../deletions/deletions.ts";
import type { DecisionsRecorded } from "../compaction/decision.ts";
import {
  type RejectionReason,
  Compaction,
  type CompactionCapture,
  STALE_LOOKUP,
} from "../compaction/compaction.ts";
import { assertNever } from "@hearth/errors";
import { BlockIndex } from "../block-index/block-index.ts";
import type { NewBlock } from "../block-index/block-record.ts";
import { decodeCommand, type DecodedCommand } from "./command-codec.ts";
import type { PartitionCapture } from "../block-index/partition.ts";
import { DigestSum, ELEMENT, ElementHash } from "../encoding/state-digest.ts";
import type { Now } from "../block-index/now.ts";

/** The result of applying a command. It is the same on every node. */
export type CommandResult =
  | { readonly type: "blocks-added"; readonly rejections: readonly BlockRejection[] }
  | ({ readonly type: "decisions-recorded" } & DecisionsRecorded)
  | ({ readonly type: "orphans-noted" } & OrphansNoted)
  /** A claim on the bucket was processed. `claim` is the resulting ownership claim. */
  | { readonly type: "bucket-claimed"; readonly claim: BucketOwnerClaim }
  | Exclude<RequestOutcome, { type: "rejected" }>
  /** The command is invalid; nothing was changed. */
  | { readonly type: "rejected"; readonly reason: string }
  /**
   * The command has a state machine version that this node does not support. Nothing was
   * changed, and this node must not apply any later command.
   */
  | { readonly type: "unsupported"; readonly version: number };

export interface BlockRejection extends RejectionReason {
  /**
   * The ID of the rejected block, exactly as it was submitted. It is not necessarily a valid block
   * ID.
   */
  readonly block: string;
}

/**
 * A point-in-time view of the state. It can safely be encoded while further commands are being
 * applied.
 */
export interface StateCapture {
  readonly lastLogTimeNanos: bigint;
  readonly wallMs: number;
  /** The partitions of the index, sorted by partition number. */
  readonly partitions: readonly (readonly [number: number, partition: PartitionCapture])[];
  readonly compaction: CompactionCapture;
  readonly deletions: DeletionsCapture;
  readonly ownerClaim: BucketOwnerClaim;
}

export interface StateParts {
  readonly index: BlockIndex;
  /**
   * The compaction state. `compaction` and `deletions` must both have been created with the `index`
   * instance above.
   */
  readonly compaction: Compaction;
  readonly deletions: Deletions;
  readonly lastLogTimeNanos: bigint;
  readonly wallMs: number;
  /** This metastore's claim to the bucket. Defaults to {@link NO_CLAIM}. */
  readonly ownerClaim?: BucketOwnerClaim;
}

type AddBlocks = Extract<DecodedCommand, { type: "add-blocks" }>;

const NONE_REJECTED: CommandResult = { type: "blocks-added", rejections: [] };
const NANOS_PER_MS = 1_000_000n;

/**
 * The replicated state of the metastore. It changes only through {@link apply}, which is
 * deterministic and handles any input, so the same log always produces the same state on every
 * node. The state never reads a clock. It takes the current time from the timestamps that the
 * leader puts on commands.
 */
export class MetastoreState {
  readonly index: BlockIndex;
  readonly compaction: Compaction;
  readonly deletions: Deletions;
  /** The highest log time (see {@link Now}) of any command applied so far. */
  #lastLogTimeNanos: bigint;
  /** The leader's wall clock at the last command. */
  #wallMs: number;
  #ownerClaim: BucketOwnerClaim;

  constructor(from: StateParts = emptyParts()) {
    this.index = from.index;
    this.compaction = from.compaction;
    this.deletions = from.deletions;
    this.#lastLogTimeNanos = from.lastLogTimeNanos;
    this.#wallMs = from.wallMs;
    this.#ownerClaim = from.ownerClaim ?? NO_CLAIM;
  }

  /** This metastore's claim to own the bucket. The claim contains the metastore's owner ID. */
  get ownerClaim(): BucketOwnerClaim {
    return this.#ownerClaim;
  }

  get lastLogTimeNanos(): bigint {
    return this.#lastLogTimeNanos;
  }

  get lastLogTimeMs(): number {
    return Number(this.#lastLogTimeNanos / NANOS_PER_MS);
  }

  /** The time of the last command. */
  get now(): Now {
    return { logMs: this.lastLogTimeMs, wallMs: this.#wallMs };
  }

  /** Applies a committed command. */
  apply(bytes: Uint8Array): CommandResult {
    const command = decodeCommand(bytes);
    if (command.type === "unsupported") return command;
    if (command.type === "invalid") return { type: "rejected", reason: command.reason };
    this.#advanceTime(command);
    switch (command.type) {
      case "add-blocks":
        return this.#addBlocks(command);
      case "record-decisions":
        return { type: "decisions-recorded", ...this.compaction.record(command.decisions, this.now) };
      case "note-orphans":
        return { type: "orphans-noted", ...this.compaction.noteOrphans(command.notes, this.lastLogTimeMs) };
      case "claim-bucket":
        this.#ownerClaim = applyClaim(this.#ownerClaim, command.claim);
        // The previous owner may have changed anything in the bucket.
        if (command.claim.takesOver) this.compaction.rebuildRequests++;
        return { type: "bucket-claimed", claim: this.#ownerClaim };
      case "request-deletion": {
        const outcome = this.deletions.request(command.request, this.now);
        if (outcome.type === "deletion-requested") this.compaction.noteDeletion(outcome.number, this.now);
        return outcome;
      }
      default:
        return assertNever(command);
    }
  }

  /**
   * Returns a digest of all the state that goes into a snapshot. Equal states have equal digests.
   * The digest is cheap to compute, taking only a few hash operations per partition.
   */
  digest(): string {
    const sum = new DigestSum();
    const hash = new ElementHash();
    for (const [number, { digest }] of this.index.partitions()) {
      sum.add(hash.begin(ELEMENT.partition).integer(number).words(digest).end());
    }
    sum.add(hash.begin(ELEMENT.stamp).text(String(this.#lastLogTimeNanos)).integer(this.#wallMs).end());
    this.compaction.addToDigest(sum);
    this.deletions.addToDigest(sum, hash);
    if (isClaim(this.#ownerClaim)) sum.add(hashClaim(hash, this.#ownerClaim));
    return sum.toString();
  }

  capture(): StateCapture {
    return {
      lastLogTimeNanos: this.#lastLogTimeNanos,
      wallMs: this.#wallMs,
      partitions: this.index.partitions().map(([number, partition]) => [number, partition.capture()]),
      compaction: this.compaction.capture(),
      deletions: this.deletions.capture(),
      ownerClaim: this.#ownerClaim,
    };
  }

  #addBlocks(command: AddBlocks): CommandResult {
    const rejections: BlockRejection[] = [];
    for (const checked of command.blocks) {
      const id = checked.type === "valid" ? checked.block.id : checked.id;
      const why =
        checked.type === "valid" ? this.#addBlock(checked.block, command) : { reason: checked.reason };
      if (why) rejections.push({ block: id, ...why });
    }
    return rejections.length === 0 ? NONE_REJECTED : { type: "blocks-added", rejections };
  }

  #addBlock(block: NewBlock, { forgottenCount, isRestored }: AddBlocks): RejectionReason | undefined {
    // The block may have been removed, and its tombstone forgotten, since the leader looked for it.
    if (this.compaction.tombstones.watermarks.covers(block, forgottenCount)) return STALE_LOOKUP;
    return this.compaction.addBlock(block, this.now, isRestored);
  }

  /**
   * Advances the log time to a command's timestamp. Older timestamps are ignored, so the log time
   * never moves backward.
   */
  #advanceTime({ stampNanos, wallMs }: { stampNanos: bigint; wallMs: number }): void {
    const before = this.now;
    this.#wallMs = wallMs;
    if (stampNanos > this.#lastLogTimeNanos) this.#lastLogTimeNanos = stampNanos;
    this.compaction.orphans.step(before, this.now);
  }
}

function emptyParts(): StateParts {
  const index = new BlockIndex();
  const deletions = new Deletions(index);
  const compaction = new Compaction(index, deletions);
  return { index, compaction, deletions, lastLogTimeNanos: 0n, wallMs: 0 };
}
