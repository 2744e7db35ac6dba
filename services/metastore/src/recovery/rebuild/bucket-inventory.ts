import { type BlockMeta, FIRST_DERIVED_LEVEL } from "@hearth/block";
import type { Clock } from "@hearth/runtime";
import { packOrigin, type MergedBlock } from "./output-group.ts";
import { parseBlockKey } from "../../bucket/judge-object.ts";
import type { ListedObject } from "../../bucket/list-blocks.ts";
import { planSupersession } from "./plan-supersession.ts";
import type { BlockPlace } from "../../block-index/block-place.ts";

/**
 * Describes a bucket object whose key identifies it as a block. The inventory holds an entry in
 * memory for every such object, so keep this type small.
 */
export interface InventoryEntry extends ListedObject {
  readonly id: string;
  readonly shard: number;
  readonly isSegment: boolean;
  /**
   * This field tracks the block's progress through the rebuild.
   *
   * - `open`: the block has not been registered yet.
   * - `registered`: the metastore has accepted the block.
   * - `gone`: the object was removed after it was listed. The block still supersedes its sources,
   *   because an object is only removed once other blocks hold its data.
   * - `left-out`: the block cannot be registered, so it does not supersede its sources.
   */
  state: "open" | "registered" | "gone" | "left-out";
}

/**
 * The plan for the blocks that have not been registered yet. It lists the blocks to register and
 * counts the blocks to skip. See {@link planSupersession}.
 */
export interface InventoryPlan {
  toRegister: InventoryEntry[];
  /** The number of blocks that are skipped because they were compacted into other blocks. */
  superseded: number;
  /** The number of compaction outputs that are skipped because other blocks hold the same rows. */
  orphaned: number;
  /**
   * The blocks whose rows may end up in the index more than once. Unlike the other fields, this
   * list can include blocks that are already registered.
   */
  doubtful: InventoryEntry[];
}

/** Tracks every block found in the bucket, along with its state in the rebuild. */
export class BucketInventory {
  readonly #entries: InventoryEntry[] = [];
  /** The metadata of the blocks produced by compaction, indexed by object key. */
  readonly #merged = new Map<string, MergedBlock>();
  /**
   * An intern table for tenant IDs and source lists. These strings repeat often: for example, all
   * outputs of a compaction job have the same source list.
   */
  readonly #texts = new Map<string, string>();

  /**
   * Adds an object to the inventory and returns its entry. Returns undefined if the object's key is
   * not a block key.
   */
  add(object: ListedObject): InventoryEntry | undefined {
    const place = parseBlockKey(object.key);
    if (!place) return undefined;
    const { id, shard, tenant } = place;
    const entry: InventoryEntry = {
      key: object.key,
      sizeBytes: object.sizeBytes,
      id,
      shard,
      isSegment: tenant === undefined,
      state: "open",
    };
    this.#entries.push(entry);
    return entry;
  }

  inState(state: InventoryEntry["state"]): InventoryEntry[] {
    return this.#entries.filter((entry) => entry.state === state);
  }

  placeOf({ key, id, shard, sizeBytes }: InventoryEntry): BlockPlace {
    const tenant = parseBlockKey(key)?.tenant ?? "";
    const level = tenant === "" ? 0 : (this.#merged.get(key)?.level ?? FIRST_DERIVED_LEVEL);
    return { id, tenant, shard, level, sizeBytes };
  }

  /**
   * Records the metadata of a block produced by compaction (level 1 or higher). The planner needs
   * this metadata to know which source blocks were replaced.
   */
  noteMerged({ key, id }: InventoryEntry, { shard, level, tenant, minTimeMs, origin }: BlockMeta): void {
    const packed = origin && packOrigin(origin);
    this.#merged.set(key, {
      id,
      shard,
      level,
      tenant: this.#shared(tenant),
      minTimeMs,
      deletionsApplied: origin?.deletionsApplied ?? 0,
      origin: packed && { ...packed, sources: this.#shared(packed.sources) },
    });
  }

  /**
   * Works out which blocks still need to be registered. The result can change after a block is
   * marked as `left-out`, because such a block no longer supersedes its sources.
   *
   * @throws the abort reason if `signal` aborts.
   */
  async plan(clock: Pick<Clock, "sleep">, signal: AbortSignal): Promise<InventoryPlan> {
    const plan: InventoryPlan = { toRegister: [], superseded: 0, orphaned: 0, doubtful: [] };
    const there = this.#entries.filter(({ state }) => state !== "left-out");
    for (const entries of Map.groupBy(there, ({ shard }) => shard).values()) {
      this.#planShard(entries, plan);
      // Planning the rebuild can take minutes for a large bucket, so yield to the event loop
      // between shards.
      await clock.sleep(0, signal);
    }
    return plan;
  }

  #planShard(entries: readonly InventoryEntry[], plan: InventoryPlan): void {
    const { superseded, orphaned, doubtful } = planSupersession({
      segments: entries.filter(({ isSegment }) => isSegment),
      merged: entries.flatMap(({ key }) => this.#merged.get(key) ?? []),
    });
    for (const entry of entries) {
      const isRedundant = superseded.has(entry.id) || orphaned.has(entry.id);
      // A block that we registered in an earlier planning round may now turn out to be redundant.
      // Its rows are then in the index twice, so we add the block to the `doubtful` list.
      if (doubtful.has(entry.id) || (isRedundant && entry.state === "registered")) plan.doubtful.push(entry);
      if (entry.state !== "open") continue;
      if (superseded.has(entry.id)) plan.superseded++;
      else if (orphaned.has(entry.id)) plan.orphaned++;
      else plan.toRegister.push(entry);
    }
  }

  #shared(text: string): string {
    const known = this.#texts.get(text);
    if (known === undefined) this.#texts.set(text, text);
    return known ?? text;
  }
}
