/**
 * Registers blocks with the metastore in batches. Blocks that arrive while a request is in flight
 * are sent together in the next request. When many shards flush at once, their segments therefore
 * share one entry in the replicated log. On an idle system, a segment is sent immediately, without
 * waiting for a batch to fill.
 */
import { create } from "@bufbuild/protobuf";
import { BLOCK_FORMATS } from "@hearth/block";
import { isRetryable, UnavailableError } from "@hearth/errors";
import {
  AddBlocksRequestSchema,
  type AddBlocksRequest,
  type AddBlocksResponse,
} from "@hearth/proto/hearth/metastore/v1";
import { retry, withTimeLimit, type Clock, type Random, type RetryPolicy } from "@hearth/runtime";

/** The subset of the metastore API that the segment writer uses. */
export interface BlockIndex {
  /**
   * Adds blocks to the metastore's index. On failure, rejects with a `DomainError` or with the
   * signal's abort reason.
   */
  addBlocks(request: AddBlocksRequest, signal: AbortSignal): Promise<AddBlocksResponse>;
}

/**
 * Thrown when the metastore permanently rejects a block. Clients can still retry their pushes. The
 * retried profiles go into a new block, which probably won't contain the profile that caused the
 * rejection.
 */
export class BlockRejectedError extends UnavailableError {
  constructor(block: string, reason: string) {
    super(`metastore rejected the block; push the profiles again: block=${block} reason=${reason}`);
  }
}

interface PendingBlock {
  readonly id: string;
  readonly packedMeta: Uint8Array;
  readonly signal: AbortSignal;
  readonly registered: PromiseWithResolvers<void>;
}

/**
 * The maximum amount of block metadata to send in one request. Each request becomes a single entry
 * in the metastore's replicated log.
 */
const MAX_PROPOSAL_BYTES = 1 << 20;
/**
 * The retry policy for registration. The attempt limit is deliberately high, so that in practice we
 * keep retrying until the timeout.
 */
const RETRIES: RetryPolicy = { attempts: 1000, minBackoffMs: 50, maxBackoffMs: 500, isRetryable };

/** Registers blocks with the metastore, batching concurrent registrations into a single request. */
export class BlockRegistrar {
  readonly #settings: { readonly metadataUpdateTimeoutMs: number };
  readonly #deps: { readonly index: BlockIndex; readonly clock: Clock; readonly random: Random };
  #pending: PendingBlock[] = [];
  #isProposing = false;
  #blockFormat = BLOCK_FORMATS.oldest;

  constructor(
    settings: { readonly metadataUpdateTimeoutMs: number },
    deps: { readonly index: BlockIndex; readonly clock: Clock; readonly random: Random },
  ) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /** The newest block format that all readers support, as the metastore last reported it. */
  get blockFormat(): number {
    return this.#blockFormat;
  }

  /**
   * Registers a block. Once the returned promise resolves, the block is visible to new queries.
   *
   * @throws {BlockRejectedError} if the metastore rejects the block.
   * @throws {DomainError} on any other failure. In that case, the block may or may not have been
   *   registered.
   */
  async register(id: string, packedMeta: Uint8Array): Promise<void> {
    const limit = { ms: this.#settings.metadataUpdateTimeoutMs, what: "block registration" };
    await withTimeLimit(limit, this.#deps.clock, (signal) => {
      const registered = Promise.withResolvers<void>();
      this.#pending.push({ id, packedMeta, signal, registered });
      if (!this.#isProposing) this.#proposeAll().catch(registered.reject);
      return registered.promise;
    });
  }

  async #proposeAll(): Promise<void> {
    this.#isProposing = true;
    try {
      // Yield once, so that other blocks registered in the same tick can join the first batch.
      await Promise.resolve();
      while (this.#pending.length > 0) await this.#propose(this.#takeGroup());
    } finally {
      this.#isProposing = false;
    }
  }

  /** Dequeues the next batch of blocks, oldest first, and discards those that timed out. */
  #takeGroup(): PendingBlock[] {
    const pending = this.#pending.filter(({ signal }) => !signal.aborted);
    let sizeBytes = 0;
    const excess = pending.findIndex((each) => {
      sizeBytes += each.packedMeta.length;
      return sizeBytes > MAX_PROPOSAL_BYTES;
    });
    const count = excess === -1 ? pending.length : Math.max(1, excess);
    this.#pending = pending.slice(count);
    return pending.slice(0, count);
  }

  async #propose(group: readonly PendingBlock[]): Promise<void> {
    if (group.length === 0) return;
    try {
      const { rejections, blockFormat } = await this.#addBlocks(group.map(({ packedMeta }) => packedMeta));
      this.#blockFormat = blockFormat || this.#blockFormat;
      const reasons = new Map(rejections.map(({ block, reason }) => [block, reason]));
      for (const { id, registered } of group) {
        const reason = reasons.get(id);
        if (reason === undefined) registered.resolve();
        else registered.reject(new BlockRejectedError(id, reason));
      }
    } catch (error) {
      for (const { registered } of group) registered.reject(error);
    }
  }

  /** Sends the blocks to the metastore, retrying on transient errors. Retrying is harmless. */
  #addBlocks(packedBlocks: Uint8Array[]): Promise<AddBlocksResponse> {
    const request = create(AddBlocksRequestSchema, { packedBlocks });
    const limit = { ms: this.#settings.metadataUpdateTimeoutMs, what: "block registration" };
    return withTimeLimit(limit, this.#deps.clock, (signal) =>
      retry(() => this.#deps.index.addBlocks(request, signal), RETRIES, this.#deps, signal),
    );
  }
}
