import { create } from "@bufbuild/protobuf";
import { packBlockMeta } from "@hearth/block";
import {
  AddBlocksRequestSchema,
  type AddBlocksRequest,
  type AddBlocksResponse,
} from "@hearth/proto/hearth/metastore/v1";
import { retry, type Clock, type Random } from "@hearth/runtime";
import { Batcher, type BatchLimits } from "./batcher.ts";
import { OUTAGE_RETRIES } from "../../bucket/retry-policy.ts";
import type { ReadBlock } from "../../bucket/read-block.ts";

export interface BlockRegistrationDeps {
  readonly index: { addBlocks(request: AddBlocksRequest, signal: AbortSignal): Promise<AddBlocksResponse> };
  readonly clock: Clock;
  readonly random: Random;
  /**
   * Called for each block once the metastore has responded. `refusal` is the reason why the block
   * was rejected, or undefined if it was accepted.
   */
  readonly onAnswer: (block: ReadBlock, refusal: string | undefined) => void;
}

/**
 * Registers blocks with the metastore in batches, sending one batch while the next is being filled.
 * Each request tells the metastore that we have just read the blocks' objects, so callers must add
 * a block right after reading its object.
 */
export class BlockRegistration {
  readonly #deps: BlockRegistrationDeps;
  readonly #batcher: Batcher<ReadBlock>;
  /** A promise that settles when the current batch's registration request has finished. */
  #sending: Promise<void> = Promise.resolve();
  /** Whether blocks that were compacted come back. See `AddBlocksRequest.revives`. */
  revives = false;

  constructor(limits: BatchLimits, deps: BlockRegistrationDeps) {
    this.#deps = deps;
    this.#batcher = new Batcher(limits);
  }

  /**
   * Adds a block to the current batch, and starts sending the batch if it is full.
   *
   * @throws {DomainError} if an earlier batch failed.
   */
  async add(block: ReadBlock, signal: AbortSignal): Promise<void> {
    await this.#sendBehind(this.#batcher.add(block, block.metaSizeBytes), signal);
  }

  /** Sends any remaining blocks and waits until the metastore has responded to every batch. */
  async flush(signal: AbortSignal): Promise<void> {
    await this.#sendBehind(this.#batcher.take(), signal);
    await this.#sending;
  }

  /** Waits for the request in flight to finish, ignoring any error. */
  async settle(): Promise<void> {
    await Promise.allSettled([this.#sending]);
  }

  /** Waits for the previous batch to finish, and then starts sending `batch` in the background. */
  async #sendBehind(batch: readonly ReadBlock[] | undefined, signal: AbortSignal): Promise<void> {
    if (!batch) return;
    await this.#sending;
    this.#sending = this.#send(batch, signal);
    // Prevent an unhandled rejection. The error is not lost, because the next call that awaits this
    // promise will throw it.
    this.#sending.catch(() => {});
  }

  async #send(batch: readonly ReadBlock[], signal: AbortSignal): Promise<void> {
    const { clock, index, random, onAnswer } = this.#deps;
    const packedBlocks = batch.map(({ meta }) => packBlockMeta(meta));
    const request = create(AddBlocksRequestSchema, {
      packedBlocks,
      objectsWereRead: true,
      revives: this.revives,
    });
    const { refusals } = await retry(
      () => index.addBlocks(request, signal),
      OUTAGE_RETRIES,
      { clock, random },
      signal,
    );
    const reasons = new Map(refusals.map(({ block, reason }) => [block, reason]));
    for (const block of batch) onAnswer(block, reasons.get(block.meta.id));
  }
}
