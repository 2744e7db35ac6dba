import type { PollResult } from "../compaction/poll.ts";
import type { OrphansNoted } from "../compaction/orphans/orphan-notes.ts";
import type { OwnerClaim } from "./owner-claim.ts";
import type { TiersPlanned } from "../compaction/due-tier-jobs.ts";
import type { RequestOutcome } from "../deletions/deletions.ts";

/** The result of applying a command. It is the same on every node. */
export type CommandResult =
  | { readonly type: "blocks-added"; readonly refusals: readonly BlockRefusal[] }
  | ({ readonly type: "jobs-polled" } & PollResult)
  /**
   * Expired blocks were removed from the index. `isComplete` is true if no expired blocks remain.
   */
  | { readonly type: "blocks-expired"; readonly blockCount: number; readonly isComplete: boolean }
  | ({ readonly type: "orphans-noted" } & OrphansNoted)
  | { readonly type: "blocks-released"; readonly blockCount: number }
  | ({ readonly type: "tiers-planned" } & TiersPlanned)
  /** A claim on the bucket was processed. `claim` is the ownership claim that is now in force. */
  | { readonly type: "bucket-claimed"; readonly claim: OwnerClaim }
  | Exclude<RequestOutcome, { type: "rejected" }>
  /** The command is invalid; nothing was changed. */
  | { readonly type: "rejected"; readonly reason: string }
  /**
   * The command has a state machine version that this node does not support. Nothing was
   * changed, and this node must not apply any later command.
   */
  | { readonly type: "unsupported"; readonly version: number };

export interface BlockRefusal {
  /**
   * The ID of the refused block, exactly as it was submitted. It is not necessarily a valid block
   * ID.
   */
  readonly block: string;
  readonly reason: string;
}
