import { InvalidArgumentError, invariant } from "@hearth/errors";
import { blockObjectKey, ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import type { BlockMeta } from "@hearth/block";
import { Semaphore, ulidTimeMs, type Clock } from "@hearth/runtime";
import type { CommandProposer } from "./command-proposer.ts";
import { checkWireBlock } from "../../block-index/check-wire-block.ts";
import { encodeAddBlocks, REQUEST_ID_BYTES } from "../../state/command-codec.ts";
import type { BlockRefusal } from "../../state/command-result.ts";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";

export interface BlockRegistryDeps {
  readonly proposer: CommandProposer;
  readonly objectStore: Pick<ObjectStore, "head">;
  readonly clock: Clock;
  readonly metrics: MetastoreMetrics;
}

/** Refusal of a block whose object is not in the bucket. */
export const OBJECT_GONE = "the object does not exist: it was compacted and removed, or never stored";

/**
 * Blocks whose ids are older than this are registered only if their object exists. Tombstones are
 * remembered for much longer, so a block that was compacted and removed cannot come back; see
 * docs/compaction.md.
 */
const TRUSTED_AGE_MS = 60 * 60 * 1_000;
const LOOKUPS = 16;

/**
 * Whether a block may be registered only after its object was found in the bucket.
 *
 * @param now.logMs - log time, which determines when tombstones are forgotten. It can be hours
 *   ahead of the clock.
 */
export function mustBeLookedUp(
  id: string,
  now: { readonly wallMs: number; readonly logMs: number },
): boolean {
  return Math.max(now.wallMs, now.logMs) - ulidTimeMs(id) > TRUSTED_AGE_MS;
}

export interface Registration {
  /** The same {@link REQUEST_ID_BYTES} bytes for each retry, or empty. */
  readonly requestId: Uint8Array;
  /**
   * Whether the caller has read the objects of the blocks in the last few minutes. If so, they need
   * no lookup: if an object was removed since, its tombstone is still remembered.
   */
  readonly objectsWereRead: boolean;
}

/** Checks blocks and proposes their registration. */
export class BlockRegistry {
  readonly #deps: BlockRegistryDeps;

  constructor(deps: BlockRegistryDeps) {
    this.#deps = deps;
  }

  /**
   * @returns the refused blocks with the reasons. All others are durably registered.
   * @throws {InvalidArgumentError} if the request is too large or its id has the wrong length.
   * @throws {UnavailableError} when the blocks may not have been registered; retry.
   */
  async register(
    blocks: readonly WireBlockMeta[],
    { requestId, objectsWereRead }: Registration,
    signal: AbortSignal,
  ): Promise<readonly BlockRefusal[]> {
    if (requestId.length !== 0 && requestId.length !== REQUEST_ID_BYTES) {
      throw new InvalidArgumentError(`the request id must be 16 bytes long: length=${requestId.length}`);
    }
    const { valid, refusals } = partition(blocks);
    const gone = objectsWereRead ? new Set<string>() : await this.#findGone(valid, signal);
    for (const id of gone) refusals.push({ block: id, reason: OBJECT_GONE });
    if (refusals.length > 0) this.#deps.metrics.refusedBlocks.inc(refusals.length);
    const present = valid.flatMap(({ wire }) => (gone.has(wire.id) ? [] : [wire]));
    if (present.length === 0) return refusals;
    const result = await this.#deps.proposer.propose(
      (envelope) => encodeAddBlocks(present, { ...envelope, requestId }),
      signal,
    );
    invariant(result.type === "blocks-added", `unexpected result of registering: type=${result.type}`);
    return [...refusals, ...result.refusals];
  }

  /** Returns the ids of old blocks whose objects do not exist. */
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

interface ValidBlock {
  readonly wire: WireBlockMeta;
  readonly block: BlockMeta;
}

function partition(blocks: readonly WireBlockMeta[]): { valid: ValidBlock[]; refusals: BlockRefusal[] } {
  const valid: ValidBlock[] = [];
  const refusals: BlockRefusal[] = [];
  for (const wire of blocks) {
    const checked = checkWireBlock(wire);
    if (checked.type === "valid") valid.push({ wire, block: checked.block });
    else refusals.push({ block: checked.id, reason: checked.reason });
  }
  return { valid, refusals };
}
