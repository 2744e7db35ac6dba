import { dayOf } from "@hearth/block";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockPlace } from "../block-index/block-place.ts";
import { MAX_LEVEL } from "./compaction-settings.ts";

/**
 * Tracks summaries, the blocks of level 7 that earlier builds wrote, until the leader has removed
 * them. In state version 11, a summary left the index as soon as any block of its day did.
 * Replaying a log of that version must still have that result.
 */
export class OldSummaries {
  /** Maps the ID of each summary to `<day>/<shard>/<tenant>`. */
  readonly days = new Map<string, string | undefined>();
  readonly #index: BlockIndex;

  constructor(index: BlockIndex) {
    this.#index = index;
  }

  dayOf({ id, shard, tenant, level }: BlockPlace): string | undefined {
    const found = level >= MAX_LEVEL ? this.#index.locate(id) : undefined;
    return found && `${dayOf(found.partition.maxTimeOf(found.row))}/${shard}/${tenant}`;
  }

  ofDay(day: string | undefined): BlockPlace[] {
    const ids = [...this.days.keys()].filter((id) => this.days.get(id) === day);
    return ids.sort().map((id) => this.#index.place(id)!);
  }
}
