import { InvalidArgumentError, invariant } from "@hearth/errors";
import { blockObjectKey, ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import { type BlockMeta, unpackBlockMeta } from "@hearth/block";
import { Semaphore, ulidTimeMs, type Clock } from "@hearth/runtime";
import type { CommandProposer } from "./command-proposer.ts";
import { checkPackedBlock, checkWireBlock, type CheckedBlock } from "../../block-index/check-wire-block.ts";
import { encodeRegistration, REQUEST_ID_BYTES, type ValidBlock } from "../../state/command-codec.ts";
import type { BlockRefusal } from "../../state/command-result.ts";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";

export interface BlockRegistryDeps {
  readonly proposer: CommandProposer;
  readonly objectStore: Pick<ObjectStore, "head">;
  readonly clock: Clock;
  readonly metrics: MetastoreMetrics;
  /** Called with the blocks of a registration, but only if all of them were registered. */
  readonly onRegistered?: (blocks: readonly BlockMeta[]) => void;
}

/** The reason given for refusing a block whose object is not in the bucket. */
export const OBJECT_GONE = "the object does not exist: it was compacted and removed, or never stored";

/**
 * Before registering a block older than this, we check that its object still exists. This prevents
 * a block that was compacted and removed from being registered again. Younger blocks need no check,
 * because they would still have a tombstone if they had been removed. A block's age is derived from
 * its ID. See docs/compaction.md.
 */
const TRUSTED_AGE_MS = 60 * 60 * 1_000;
const LOOKUPS = 16;

/**
 * Returns whether a block is older than {@link TRUSTED_AGE_MS}. Before registering such a block, we
 * must check that its object is still in the bucket.
 *
 * @param now.logMs - the current log time. It matters because tombstones expire by log time, which
 *   can be hours ahead of the wall clock.
 */
export function mustBeLookedUp(
  id: string,
  now: { readonly wallMs: number; readonly logMs: number },
): boolean {
  return Math.max(now.wallMs, now.logMs) - ulidTimeMs(id) > TRUSTED_AGE_MS;
}

export interface Registration {
  readonly blocks: readonly WireBlockMeta[];
  /** More blocks, as packed metadata. */
  readonly packedBlocks: readonly Uint8Array[];
  /**
   * An optional ID that stays the same across retries of a request. It must be either empty or
   * {@link REQUEST_ID_BYTES} bytes long.
   */
  readonly requestId: Uint8Array;
  /**
   * Whether the caller has read the blocks' objects within the last few minutes. If so, we do not
   * check that the objects exist. This is safe because any object that was removed in the meantime
   * would still have a tombstone in the metastore.
   */
  readonly objectsWereRead: boolean;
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
   * @returns the blocks that were refused, each with a reason. All other blocks have been durably
   *   registered.
   * @throws {InvalidArgumentError} if the request is too large or its ID has the wrong length.
   * @throws {UnavailableError} if the blocks may not have been registered. The caller should retry.
   */
  async register(registration: Registration, signal: AbortSignal): Promise<readonly BlockRefusal[]> {
    const { requestId, objectsWereRead } = registration;
    if (requestId.length !== 0 && requestId.length !== REQUEST_ID_BYTES) {
      throw new InvalidArgumentError(`the request id must be 16 bytes long: length=${requestId.length}`);
    }
    const { valid, refusals } = checkBlocks(registration);
    const gone = objectsWereRead ? new Set<string>() : await this.#findGone(valid, signal);
    for (const id of gone) refusals.push({ block: id, reason: OBJECT_GONE });
    if (refusals.length > 0) this.#deps.metrics.refusedBlocks.inc(refusals.length);
    const present = valid.filter(({ block }) => !gone.has(block.id));
    if (present.length === 0) return refusals;
    const result = await this.#deps.proposer.propose(
      (envelope) => encodeRegistration(present, { ...envelope, requestId }),
      signal,
    );
    invariant(result.type === "blocks-added", `unexpected result of registering: type=${result.type}`);
    refusals.push(...result.refusals);
    if (refusals.length === 0) this.#deps.onRegistered?.(valid.map(({ block }) => block));
    return refusals;
  }

  /**
   * Returns the IDs of the blocks whose objects are missing from the bucket. Only blocks older than
   * {@link TRUSTED_AGE_MS} (one hour) are checked.
   */
  async #findGone(blocks: readonly ValidBlock[], signal: AbortSignal): Promise<ReadonlySet<string>> {
    const { clock, objectStore, proposer } = this.#deps;
    const now = { wallMs: clock.nowMs(), logMs: proposer.logMs };
    const old = blocks.filter(({ block }) => mustBeLookedUp(block.id, now));
    const gone = new Set<string>();
    const lookups = new Semaphore(LOOKUPS);
    const look = async ({ block }: ValidBlock): Promise<void> => {
      try {
        await lookups.run(() => objectStore.head(blockObjectKey(block), signal), signal);
      } catch (error) {
        if (!(error instanceof ObjectNotFoundError)) throw error;
        gone.add(block.id);
      }
    };
    await Promise.all(old.map(look));
    return gone;
  }
}

/** Sorts the blocks of a registration into the valid and the refused ones. */
export function checkBlocks({ blocks, packedBlocks }: Pick<Registration, "blocks" | "packedBlocks">): {
  valid: ValidBlock[];
  refusals: BlockRefusal[];
} {
  const valid: ValidBlock[] = [];
  const refusals: BlockRefusal[] = [];
  const sort = (checked: CheckedBlock, packed?: Uint8Array): void => {
    if (checked.type === "valid") valid.push({ block: checked.block, ...(packed && { packed }) });
    else refusals.push({ block: checked.id, reason: checked.reason });
  };
  for (const wire of blocks) sort(checkWireBlock(wire));
  for (const packed of packedBlocks) sort(checkPackedBlock(packed, unpackBlockMeta), packed);
  return { valid, refusals };
}
