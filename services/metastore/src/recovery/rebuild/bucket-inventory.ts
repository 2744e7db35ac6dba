import type { BlockMeta } from "@hearth/block";
import type { Clock } from "@hearth/runtime";
import { packOrigin, type MergedBlock } from "./output-group.ts";
import { parseBlockKey } from "../../bucket/judge-object.ts";
import type { ListedObject } from "../../bucket/list-blocks.ts";
import { planSupersession } from "./plan-supersession.ts";

/**
 * An object with a block key. There is one entry per object in the bucket, so entries must stay
 * small.
 */
export interface InventoryEntry extends ListedObject {
  readonly id: string;
  readonly shard: number;
  readonly isSegment: boolean;
  /**
   * `gone`: removed after it was listed. Objects are only removed when their data is in other
   * blocks, so this one still supersedes its sources. `left-out`: cannot be registered, and
   * supersedes nothing.
   */
  state: "open" | "registered" | "gone" | "left-out";
}

/** Divides the open entries; see {@link planSupersession}. */
export interface InventoryPlan {
  toRegister: InventoryEntry[];
  /** Number of superseded entries, which are not registered. */
  superseded: number;
  /** Number of orphaned entries, which are not registered. */
  orphaned: number;
  /** Also contains entries that are already registered. */
  doubtful: InventoryEntry[];
}

/** All objects found in the bucket, and what has become of them. */
export class BucketInventory {
  readonly #entries: InventoryEntry[] = [];
  /** By object key. */
  readonly #merged = new Map<string, MergedBlock>();
  /** Deduplicates tenants and lists of sources, which all outputs of a job share. */
  readonly #texts = new Map<string, string>();

  /** @returns the new entry; undefined when the key is not a block key. */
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

  /** Records the metadata of a block above level 0. Blocks without it supersede nothing. */
  noteMerged({ key, id }: InventoryEntry, { shard, level, tenant, minTimeMs, origin }: BlockMeta): void {
    const packed = origin && packOrigin(origin);
    this.#merged.set(key, {
      id,
      shard,
      level,
      tenant: this.#shared(tenant),
      minTimeMs,
      origin: packed && { ...packed, sources: this.#shared(packed.sources) },
    });
  }

  /**
   * Plans the remaining work. The result changes when entries have been left out since the last
   * call.
   *
   * @throws the signal's reason.
   */
  async plan(clock: Pick<Clock, "sleep">, signal: AbortSignal): Promise<InventoryPlan> {
    const plan: InventoryPlan = { toRegister: [], superseded: 0, orphaned: 0, doubtful: [] };
    const there = this.#entries.filter(({ state }) => state !== "left-out");
    for (const entries of Map.groupBy(there, ({ shard }) => shard).values()) {
      this.#planShard(entries, plan);
      // Planning a large bucket takes minutes, so let other work run in between.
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
      // If an earlier plan registered a block that this one leaves out, the index has its rows
      // twice.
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
