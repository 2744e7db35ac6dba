import type { OrphansNoted } from "../compaction/orphans/orphan-notes.ts";
import type { BucketOwnerClaim } from "./owner-claim.ts";
import type { RequestOutcome } from "../deletions/deletions.ts";
import type { DecisionsRecorded } from "../compaction/decision.ts";
import type { RejectionReason } from "../compaction/compaction.ts";

/** The result of applying a command. It is the same on every node. */
export type CommandResult =
  | { readonly type: "blocks-added"; readonly rejections: readonly BlockRejection[] }
  | ({ readonly type: "decisions-recorded" } & DecisionsRecorded)
  | ({ readonly type: "orphans-noted" } & OrphansNoted)
  /** A claim on the bucket was processed. `claim` is the ownership claim that is now in force. */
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
