import { invariant, UnavailableError } from "@hearth/errors";
import type { ObjectStore } from "@hearth/object-store";
import { type BlockMeta, unpackBlockMeta } from "@hearth/block";
import { ulidTimeMs, type Clock } from "@hearth/runtime";
import type { CommandProposer } from "./command-proposer.ts";
import { checkPackedBlock } from "../../block-index/check-block.ts";
import { encodeRegistration } from "../../state/command-codec.ts";
import type { BlockRejection, MetastoreState } from "../../state/metastore-state.ts";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";
import type { RejectionReason } from "../../compaction/compaction.ts";
import { missingBlocks } from "../../bucket/find-objects.ts";

export interface BlockRegistryDeps {
  readonly proposer: Pick<CommandProposer, "propose">;
  /** Returns this node's local copy of the metastore state. */
  readonly state: () => MetastoreState;
  readonly objectStore: Pick<ObjectStore, "head">;
  readonly clock: Clock;
  readonly metrics: MetastoreMetrics;
  /** Called with the blocks of a registration, but only if all of them were registered. */
  readonly onRegistered?: (blocks: readonly BlockMeta[]) => void;
  /** Brings the records of deletions in the bucket up to date. */
  readonly recordDeletions?: (signal: AbortSignal) => Promise<void>;
}

/** The reason given for rejecting a block whose object is not in the bucket. */
export const OBJECT_GONE: RejectionReason = {
  cause: "gone",
  reason: "the object does not exist: it was compacted and removed, or never stored",
};

/**
 * Before registering a block whose ID has a time further from the present than this, we check that
 * its object still exists. Normally, a tombstone or a watermark (the time up to which tombstones
 * have been forgotten) tells that a block may have been removed, but both are lost if the index is.
 * See docs/internals/compaction.md.
 */
const TRUSTED_AGE_MS = 60 * 60 * 1_000;
/** How often we look up an object before we leave it to the caller to try again. */
export const LOOKUP_ATTEMPTS = 4;

/** Returns whether we must check that a block's object is in the bucket before registering it. */
export function mustBeLookedUp(
  block: BlockMeta,
  state: MetastoreState,
  { wallMs, isRestored }: { readonly wallMs: number; readonly isRestored: boolean },
): boolean {
  if (state.compaction.tombstones.watermarks.covers(block)) return true;
  return !isRestored && Math.abs(wallMs - ulidTimeMs(block.id)) > TRUSTED_AGE_MS;
}

export interface Registration {
  /** The blocks, as packed metadata. */
  readonly packedBlocks: readonly Uint8Array[];
  /**
   * Whether an index rebuild has chosen the blocks. It has just read their objects, so we do not
   * look one up just because it is old. If it was removed since, it has a tombstone or is below a
   * watermark.
   */
  readonly isRestored?: boolean;
}

/** A block that the leader has checked. */
export interface ValidBlock {
  readonly block: BlockMeta;
  readonly packed: Uint8Array;
}

/** Validates blocks and registers them through the replicated log. */
export class BlockRegistry {
  readonly #deps: BlockRegistryDeps;

  constructor(deps: BlockRegistryDeps) {
    this.#deps = deps;
  }

  /**
   * Registers blocks in the index.
   *
   * @returns the blocks that were rejected, each with a reason. All other blocks have been durably
   *   registered.
   * @throws {InvalidArgumentError} if the request is too large.
   * @throws {UnavailableError} if the blocks may not have been registered. The caller should retry.
   */
  async register(registration: Registration, signal: AbortSignal): Promise<readonly BlockRejection[]> {
    const { valid, rejections } = checkBlocks(registration.packedBlocks);
    for (let left = valid, attempt = 1; left.length > 0; attempt++) {
      if (attempt > LOOKUP_ATTEMPTS)
        throw new UnavailableError(
          "objects were removed during each attempt to register a late block; retry",
        );
      const rejected = await this.#attempt(left, registration, signal);
      const again = new Set(
        rejected.flatMap(({ block, cause }) => (cause === "stale-lookup" ? [block] : [])),
      );
      rejections.push(...rejected.filter(({ cause }) => cause !== "stale-lookup"));
      left = left.filter(({ block }) => again.has(block.id));
    }
    if (rejections.length > 0) this.#deps.metrics.rejectedBlocks.inc(rejections.length);
    else this.#deps.onRegistered?.(valid.map(({ block }) => block));
    return rejections;
  }

  async #attempt(
    valid: readonly ValidBlock[],
    { isRestored = false }: Registration,
    signal: AbortSignal,
  ): Promise<BlockRejection[]> {
    const state = this.#deps.state();
    // The state machine uses this count to notice tombstones that were forgotten after our lookups,
    // and then answers `stale-lookup`. So we must read it before we look in the bucket.
    const { forgottenCount } = state.compaction.tombstones.watermarks;
    const facts = { wallMs: this.#deps.clock.nowMs(), isRestored };
    const doubtful = valid
      .map(({ block }) => block)
      .filter(
        (block) =>
          mustBeLookedUp(block, state, facts) || (isRestored && state.compaction.tombstones.has(block.id)),
      );
    const gone = new Set((await missingBlocks(this.#deps.objectStore, doubtful, signal)).map(({ id }) => id));
    const rejections = Array.from(gone, (block) => ({ block, ...OBJECT_GONE }));
    const blocks = valid.filter(({ block }) => !gone.has(block.id));
    if (blocks.length === 0) return rejections;
    const packedBlocks = blocks.map(({ packed }) => packed);
    const { version } = state.deletions.table;
    const result = await this.#deps.proposer.propose(
      (envelope) => encodeRegistration({ packedBlocks, forgottenCount, isRestored }, envelope),
      signal,
    );
    invariant(result.type === "blocks-added", `unexpected result of registering: type=${result.type}`);
    // These blocks may have corrected a deletion's range (see `splitAtRequest`). Save that to the
    // bucket, or an index rebuild would restore the old range and delete them.
    if (state.deletions.table.version !== version) await this.#deps.recordDeletions?.(signal);
    return [...rejections, ...result.rejections];
  }
}

/** Sorts the blocks of a registration into the valid and the rejected ones. */
export function checkBlocks(packedBlocks: readonly Uint8Array[]): {
  valid: ValidBlock[];
  rejections: BlockRejection[];
} {
  const valid: ValidBlock[] = [];
  const rejections: BlockRejection[] = [];
  for (const packed of packedBlocks) {
    const checked = checkPackedBlock(packed, unpackBlockMeta);
    if (checked.type === "valid") valid.push({ block: checked.block, packed });
    else rejections.push({ block: checked.id, reason: checked.reason });
  }
  return { valid, rejections };
}
