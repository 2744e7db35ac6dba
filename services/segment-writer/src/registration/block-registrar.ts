/**
 * Registers blocks with the metastore, several at a time: blocks that arrive while a proposal is in
 * progress are combined in the next one. If many shards flush together, this adds only one entry to
 * the replicated log, and a single segment on an idle system does not wait for others.
 */
import { create } from "@bufbuild/protobuf";
import { isRetryable, UnavailableError } from "@hearth/errors";
import type { BlockMeta } from "@hearth/proto/hearth/block/v1";
import {
  AddBlocksRequestSchema,
  type AddBlocksRequest,
  type AddBlocksResponse,
} from "@hearth/proto/hearth/metastore/v1";
import { retry, withTimeLimit, type Clock, type Random, type RetryPolicy } from "@hearth/runtime";

/** The RPCs of the metastore that a segment writer needs. */
export interface BlockIndex {
  /** Rejects with a `DomainError` or the reason of the signal. */
  addBlocks(request: AddBlocksRequest, signal: AbortSignal): Promise<AddBlocksResponse>;
}

/**
 * The metastore refuses the block permanently. Callers may still push their profiles again: they
 * will then go into another block, probably without the profile that caused the refusal.
 */
export class BlockRefusedError extends UnavailableError {
  constructor(block: string, reason: string) {
    super(`metastore refused the block; push the profiles again: block=${block} reason=${reason}`);
  }
}

interface PendingBlock {
  readonly block: BlockMeta;
  readonly sizeBytes: number;
  readonly signal: AbortSignal;
  readonly registered: PromiseWithResolvers<void>;
}

/** Maximum size of a proposal, which becomes one entry of the replicated log. */
const MAX_PROPOSAL_BYTES = 1 << 20;
/** Retries are limited by time, not by number. */
const RETRIES: RetryPolicy = { attempts: 1000, minBackoffMs: 50, maxBackoffMs: 500, isRetryable };

/** Combines blocks into proposals: see the top of this file. */
export class BlockRegistrar {
  readonly #settings: { readonly metadataUpdateTimeoutMs: number };
  readonly #deps: { readonly index: BlockIndex; readonly clock: Clock; readonly random: Random };
  #pending: PendingBlock[] = [];
  #isProposing = false;

  constructor(
    settings: { readonly metadataUpdateTimeoutMs: number },
    deps: { readonly index: BlockIndex; readonly clock: Clock; readonly random: Random },
  ) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /**
   * Registers a block. Queries that start after this resolves include it.
   *
   * @param sizeBytes - size of the encoded metadata.
   * @throws {BlockRefusedError} if the metastore refuses the block.
   * @throws {DomainError} for any other failure. The block may be registered nevertheless.
   */
  async register(block: BlockMeta, sizeBytes: number): Promise<void> {
    const limit = { ms: this.#settings.metadataUpdateTimeoutMs, what: "block registration" };
    await withTimeLimit(limit, this.#deps.clock, (signal) => {
      const registered = Promise.withResolvers<void>();
      this.#pending.push({ block, sizeBytes, signal, registered });
      if (!this.#isProposing) this.#proposeAll().catch(registered.reject);
      return registered.promise;
    });
  }

  async #proposeAll(): Promise<void> {
    this.#isProposing = true;
    try {
      // Lets blocks that are registered in the same turn of the event loop share a proposal.
      await Promise.resolve();
      while (this.#pending.length > 0) await this.#propose(this.#takeGroup());
    } finally {
      this.#isProposing = false;
    }
  }

  /** Takes the blocks of the next proposal, oldest first. Those that timed out are dropped. */
  #takeGroup(): PendingBlock[] {
    const pending = this.#pending.filter(({ signal }) => !signal.aborted);
    let sizeBytes = 0;
    const excess = pending.findIndex((each) => {
      sizeBytes += each.sizeBytes;
      return sizeBytes > MAX_PROPOSAL_BYTES;
    });
    const count = excess === -1 ? pending.length : Math.max(1, excess);
    this.#pending = pending.slice(count);
    return pending.slice(0, count);
  }

  async #propose(group: readonly PendingBlock[]): Promise<void> {
    if (group.length === 0) return;
    try {
      const { refusals } = await this.#addBlocks(group.map(({ block }) => block));
      const reasons = new Map(refusals.map(({ block, reason }) => [block, reason]));
      for (const { block, registered } of group) {
        const reason = reasons.get(block.id);
        if (reason === undefined) registered.resolve();
        else registered.reject(new BlockRefusedError(block.id, reason));
      }
    } catch (error) {
      for (const { registered } of group) registered.reject(error);
    }
  }

  /** All retries carry the same request ID, so the metastore adds the blocks only once. */
  #addBlocks(blocks: readonly BlockMeta[]): Promise<AddBlocksResponse> {
    const requestId = new Uint8Array(16);
    // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- `fill` of Random, not
    // of an array
    this.#deps.random.fill(requestId);
    const request = create(AddBlocksRequestSchema, { blocks: [...blocks], requestId });
    const limit = { ms: this.#settings.metadataUpdateTimeoutMs, what: "block registration" };
    return withTimeLimit(limit, this.#deps.clock, (signal) =>
      retry(() => this.#deps.index.addBlocks(request, signal), RETRIES, this.#deps, signal),
    );
  }
}
