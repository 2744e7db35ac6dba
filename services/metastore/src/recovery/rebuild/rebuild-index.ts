import { createClient, type Transport } from "@connectrpc/connect";
import { isDerived } from "@hearth/block";
import type { ObjectStore } from "@hearth/object-store";
import { CompactionAdminService, IndexService } from "@hearth/proto/hearth/metastore/v1";
import { bufferAhead, type Clock, mapAhead, type Random } from "@hearth/runtime";
import { BlockRegistration, type BlockRegistrationDeps } from "./block-registration.ts";
import { BucketInventory, type InventoryEntry } from "./bucket-inventory.ts";
import type { Refusal } from "../../bucket/judge-object.ts";
import { listBlockObjects } from "../../bucket/list-blocks.ts";
import { type PrunedIndex, findMissing, removeReplaced, dropMissing } from "./outdated-blocks.ts";
import { NOTHING_YET, type RebuildCounts, type RebuildSummary, type Repairs } from "./progress.ts";
import { readBlock, type ReadBlock, type ReadOutcome } from "../../bucket/read-block.ts";
import { expectSupported } from "../../bucket/check-formats.ts";
import { GIVEN_UP } from "../../compaction/compaction.ts";

export interface RebuildDeps {
  readonly objectStore: Pick<ObjectStore, "list" | "getRange">;
  /**
   * The metastore client used to register blocks. Failed calls reject with a `DomainError` or with
   * the signal's abort reason.
   */
  readonly index: BlockRegistrationDeps["index"];
  /**
   * The client that removes outdated blocks after the rebuild. It may be omitted only if the index
   * starts out empty, because otherwise a block could end up in the index beside its sources.
   */
  readonly pruning?: PrunedIndex;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: RebuildObserver;
}

export interface RebuildObserver {
  /** Called for each object that belongs in the index but cannot be registered. */
  onRefusal(refusal: Refusal): void;
  /**
   * Called at the end of the rebuild for each object whose rows may be in the index more than once.
   */
  onDoubt(key: string): void;
  /** Called at regular intervals. */
  onProgress(counts: RebuildCounts, elapsedMs: number): void;
}

export interface RebuildSettings {
  /** Number of objects that are read concurrently. */
  readonly readConcurrency: number;
  readonly maxBatchBlocks: number;
  /** Maximum size of the metadata in one registration request. */
  readonly maxBatchBytes: number;
  readonly progressIntervalMs: number;
  /** Whether blocks without an object leave the index, as they must after a backup was restored. */
  readonly removesMissing: boolean;
}

export const defaultRebuildSettings: RebuildSettings = {
  readConcurrency: 16,
  maxBatchBlocks: 512,
  // Each batch becomes one entry in the replicated log, so this also limits the size of that entry.
  maxBatchBytes: 1 << 20,
  progressIntervalMs: 1_000,
  removesMissing: false,
};

/**
 * The maximum number of blocks that may be listed but still waiting for their metadata to be read.
 * Segments do not count toward this limit.
 */
const LISTED_AHEAD = 100_000;

/**
 * Rebuilds a metastore's index by registering the blocks in the bucket, using the metadata stored
 * in each object. It skips blocks that were merged into other blocks, and compaction outputs that
 * were never registered (see {@link planSupersession}). Damaged or misplaced objects are also
 * skipped, and are reported to the observer. Registration is idempotent, so the rebuild can be
 * stopped and rerun at any time.
 *
 * Nothing is registered until the whole bucket has been listed and the metadata of every block
 * above level 0 has been read.
 *
 * @param signal - stops the rebuild. The function then returns a summary instead of throwing.
 * @throws {FailedPreconditionError} if a block has a format that this build cannot read.
 * @throws {DomainError} if the bucket or the metastore keeps failing for several minutes.
 */
export async function rebuildIndex(
  deps: RebuildDeps,
  settings: RebuildSettings,
  signal: AbortSignal,
): Promise<RebuildSummary> {
  const rebuild = new Rebuild(deps, settings);
  const stopTicking = new AbortController();
  const ticking = rebuild.tickUntil(stopTicking.signal);
  try {
    return await rebuild.run(signal);
  } finally {
    stopTicking.abort();
    await ticking;
  }
}

/** Returns the clients with which a rebuild calls the metastore behind `transport`. */
export function rebuildClients(transport: Transport): Required<Pick<RebuildDeps, "index" | "pruning">> {
  const index = createClient(IndexService, transport);
  return {
    index: { addBlocks: (request, signal) => index.addBlocks(request, { signal }) },
    pruning: { ...index, ...createClient(CompactionAdminService, transport) },
  };
}

/** An inventory entry, together with the result of reading its block metadata. */
interface Reading {
  readonly entry: InventoryEntry;
  readonly outcome: ReadOutcome;
}

class Rebuild {
  readonly #deps: RebuildDeps;
  readonly #settings: RebuildSettings;
  readonly #registration: BlockRegistration;
  readonly #inventory = new BucketInventory();
  /**
   * The entries that we have sent to the metastore for registration and that are still awaiting a
   * response, indexed by object key.
   */
  readonly #sent = new Map<string, InventoryEntry>();
  readonly #startMs: number;
  #counts = NOTHING_YET;

  constructor(deps: RebuildDeps, settings: RebuildSettings) {
    this.#deps = deps;
    this.#settings = settings;
    const limits = { maxCount: settings.maxBatchBlocks, maxBytes: settings.maxBatchBytes };
    // An orphan that is about to be removed is counted with the other blocks that have tombstones.
    const onAnswer = (block: ReadBlock, refusal: string | undefined): void =>
      this.#settle(block, refusal === GIVEN_UP ? undefined : refusal);
    this.#registration = new BlockRegistration(limits, { ...deps, onAnswer });
    this.#startMs = deps.clock.monotonicMs();
  }

  async run(signal: AbortSignal): Promise<RebuildSummary> {
    let outcome: RebuildSummary["outcome"] = "complete";
    let removal: Repairs = {};
    try {
      await this.#readMerged(signal);
      const { pruning } = this.#deps;
      if (pruning) removal = await this.#repair(pruning, signal);
      else await this.#registerPlanned(signal);
    } catch (error) {
      await this.#registration.settle();
      if (!signal.aborted) throw error;
      outcome = "stopped";
    }
    return { counts: this.#counts, elapsedMs: this.#elapsedMs, outcome, ...removal };
  }

  /** Registers the blocks with an index that may be older or newer than the bucket. */
  async #repair(pruning: PrunedIndex, signal: AbortSignal): Promise<Repairs> {
    const deps = { ...this.#deps, pruning };
    const missingBefore = new Set(await findMissing(deps, signal));
    // The index knows best what was compacted, unless the bucket lacks the results. Without
    // `removesMissing`, those may yet be restored, and their sources would then count twice.
    const lacksResults = missingBefore.size > 0 || this.#counts.refused.has("damaged");
    this.#registration.revives = lacksResults && this.#settings.removesMissing;
    await this.#registerPlanned(signal);
    const replaced = await removeReplaced(deps, this.#inventory, signal);
    this.#count({ registered: this.#counts.registered - replaced.discardedCount });
    if (missingBefore.size === 0) return replaced;
    const missing = (await findMissing(deps, signal)).filter((id) => missingBefore.has(id));
    // A missing block protects its sources from removal for as long as it is registered. So it
    // stays if any object, which may be such a source, could not be read or registered.
    const { refused } = this.#counts;
    if (!this.#settings.removesMissing || refused.has("unreadable") || refused.has("refused"))
      return { ...replaced, missingCount: missing.length };
    return { ...replaced, droppedCount: await dropMissing(deps, missing, signal) };
  }

  async tickUntil(stop: AbortSignal): Promise<void> {
    const { clock, observer } = this.#deps;
    while (!stop.aborted) {
      try {
        await clock.sleep(this.#settings.progressIntervalMs, stop);
      } catch {
        return;
      }
      observer.onProgress(this.#counts, this.#elapsedMs);
    }
  }

  get #elapsedMs(): number {
    return this.#deps.clock.monotonicMs() - this.#startMs;
  }

  /**
   * Lists the bucket and reads the metadata of every block above level 0, to learn which sources
   * each block was compacted from.
   */
  async #readMerged(signal: AbortSignal): Promise<void> {
    const merged = bufferAhead(this.#listMerged(signal), LISTED_AHEAD);
    for await (const { entry, outcome } of this.#readAll(merged, signal)) {
      if (outcome.type !== "read") continue;
      this.#count({ read: this.#counts.read + 1 });
      // A rollup replaces nothing. The metastore removes it unless it knows it.
      if (!isDerived(outcome.meta)) this.#inventory.noteMerged(entry, outcome.meta);
    }
  }

  async *#listMerged(signal: AbortSignal): AsyncGenerator<InventoryEntry, void, undefined> {
    for await (const object of listBlockObjects(this.#deps, signal)) {
      this.#count({ listed: this.#counts.listed + 1 });
      const entry = this.#inventory.add(object);
      if (!entry) {
        this.#refuse({ key: object.key, kind: "foreign", reason: "it is not the key of a block" });
      } else if (!entry.isSegment) {
        yield entry;
      }
    }
    this.#count({ isListed: true });
  }

  /**
   * Alternates between planning and registering until there are no blocks left to register. More
   * than one round is needed if a block turns out to be unreadable, because its sources must then
   * be registered in its place.
   */
  async #registerPlanned(signal: AbortSignal): Promise<void> {
    for (;;) {
      const plan = await this.#inventory.plan(this.#deps.clock, signal);
      const { toRegister, superseded, orphaned, doubtful } = plan;
      this.#count({ superseded, orphaned, doubtful: doubtful.length });
      if (toRegister.length === 0) {
        for (const { key } of doubtful) this.#deps.observer.onDoubt(key);
        return;
      }
      for await (const { entry, outcome } of this.#readAll(toRegister, signal)) {
        if (outcome.type !== "read") continue;
        if (entry.isSegment) this.#count({ read: this.#counts.read + 1 });
        this.#sent.set(entry.key, entry);
        await this.#registration.add(outcome, signal);
      }
      await this.#registration.flush(signal);
    }
  }

  /**
   * Reads each entry's block metadata and yields the outcome. Entries that cannot be read are
   * marked as `gone` or `left-out`.
   */
  async *#readAll(
    entries: Iterable<InventoryEntry> | AsyncIterable<InventoryEntry>,
    signal: AbortSignal,
  ): AsyncGenerator<Reading, void, undefined> {
    const read = async (entry: InventoryEntry): Promise<Reading> => ({
      entry,
      outcome: await readBlock(this.#deps, entry, signal),
    });
    for await (const reading of mapAhead(entries, this.#settings.readConcurrency, read)) {
      const { entry, outcome } = reading;
      expectSupported(outcome);
      if (outcome.type === "gone") {
        entry.state = "gone";
        this.#count({ gone: this.#counts.gone + 1 });
      } else if (outcome.type === "refused") {
        entry.state = "left-out";
        this.#refuse(outcome.refusal);
      }
      yield reading;
    }
  }

  #settle({ key }: ReadBlock, refusal: string | undefined): void {
    const entry = this.#sent.get(key)!;
    this.#sent.delete(key);
    entry.state = refusal === undefined ? "registered" : "left-out";
    if (refusal === undefined) this.#count({ registered: this.#counts.registered + 1 });
    else this.#refuse({ key, kind: "refused", reason: refusal });
  }

  #refuse(refusal: Refusal): void {
    const refused = new Map(this.#counts.refused);
    refused.set(refusal.kind, (refused.get(refusal.kind) ?? 0) + 1);
    this.#count({ refused });
    this.#deps.observer.onRefusal(refusal);
  }

  #count(change: Partial<RebuildCounts>): void {
    this.#counts = { ...this.#counts, ...change };
  }
}
