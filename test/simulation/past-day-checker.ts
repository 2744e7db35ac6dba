import {
  MergeMemory,
  type BlockMeta,
  compareKinds,
  isBelowMaxLevel,
  isPastDayKind,
  type BlockKind,
} from "@hearth/block";
import { ulidTimeMs } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";

import type { CompactionJob } from "../../services/metastore/src/compaction/job-table.ts";
import type { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import type { Ledger } from "./ledger.ts";
import { timeOfRow } from "./rows.ts";
import type { Sight } from "./seen.ts";
import type { World } from "./world.ts";
import type { NewJob } from "../../services/metastore/src/compaction/decision.ts";
import type { Now } from "../../services/metastore/src/block-index/now.ts";

const REGISTERED: ReadonlyMap<string, Sight> = new Map([
  ["day", "day block registered"],
  ["5m", "5m block registered"],
  ["1h", "1h block registered"],
]);

/**
 * Checks the scheduling of past-day jobs. A past-day job may only include blocks that are old
 * enough. This class also checks that no block is compacted alone before reaching `loneAgeMs`.
 * Failures are reported as invariant P11.
 */
export class PastDayChecker {
  readonly #world: World;
  readonly #ledger: Ledger;

  constructor(world: World, ledger: Ledger) {
    this.#world = world;
    this.#ledger = ledger;
  }

  /**
   * Called just before a past-day planning command is applied.
   *
   * @returns a callback to run after the command has been applied. The callback checks the newly
   *   created jobs and then calls `look`.
   */
  planning(state: MetastoreState, look: () => void): () => void {
    const { compaction } = state;
    const before = new Set(Array.from(compaction.jobs.all(), ({ number }) => number));
    return () => {
      const made = Array.from(compaction.jobs.all()).filter(({ number }) => !before.has(number));
      if (made.length > 0) this.#world.seen.note("past-day jobs created");
      for (const job of made) {
        if (job.type !== "compaction" || !job.targetKind)
          throw new Violation("P11", `a past-day plan created the job ${JSON.stringify(job)}`);
        for (const id of job.blocks) this.#checkDue(job, id, state.now.wallMs);
      }
      look();
    };
  }

  /**
   * Checks that a block is eligible for a past-day job. Enough time must have passed since the end
   * of the block's day, and the block must not have reached the target kind already.
   */
  #checkDue({ tenant, targetKind }: CompactionJob, id: string, nowMs: number): void {
    const { ages, daily, settleMs } = this.#world.swarm.pastDays;
    const life = this.#ledger.live.get(id);
    const target = targetKind!;
    const ageMs = target.type === "downsampled" ? (ages[tenant]?.[target.name] ?? 0) : 0;
    const isEnabled = target.type === "daily" ? daily : ageMs > 0;
    if (!life || !isEnabled)
      throw new Violation("P11", `${id} must not be merged into level ${target.storedLevel}`);
    const { kind } = life.object.meta;
    if (isBelowMaxLevel(kind) || compareKinds(kind, target) >= 0)
      throw new Violation(
        "P11",
        `${id} of level ${kind.storedLevel} must not be summed into level ${target.storedLevel}`,
      );
    const newestMs = Math.max(...(life.object.rows.get(tenant) ?? []).map(timeOfRow));
    const dayEndMs = newestMs - (newestMs % DAY_MS) + DAY_MS;
    if (dayEndMs + ageMs + settleMs > nowMs)
      throw new Violation("P11", `${id} is summed ${dayEndMs + ageMs + settleMs - nowMs} ms too early`);
  }

  /** Checks that the only source of a new merge is at least `loneAgeMs` old. */
  checkLone(
    { blocks, work, targetKind }: NewJob,
    { compaction, deletions, index }: MetastoreState,
    now: Now,
  ): void {
    const [id, second] = blocks;
    if (id === undefined || second !== undefined || work !== "merge" || targetKind) return;
    // Skip the age check in the two cases where a block may be compacted alone before it reaches
    // `loneAgeMs`:
    //
    // - Some block was marked solo after its jobs failed. It gets its own job, which can also leave
    //   the preceding block in the queue with nothing to merge with.
    // - A deletion has to be applied to this block.
    if (compaction.notes.all().some(([, { type }]) => type === "solo") || deletions.affected.has(id)) return;
    if (isTooLargeToPair(id, index, this.#world.swarm.jobMemoryBytes))
      return this.#world.seen.note("block merged alone for lack of memory");
    const { loneAgeMs } = this.#world.swarm.compaction;
    // A block from a clock that is ahead ages from when the leader first saw it.
    const { writerSkewMs, nodeSkewMs, clockDrift } = this.#world.swarm;
    const skewMs = writerSkewMs + nodeSkewMs + 2 * clockDrift * this.#world.queue.nowMs;
    const ageMs = now.wallMs - ulidTimeMs(id) + skewMs;
    if (loneAgeMs === 0 || ageMs < loneAgeMs)
      throw new Violation("P11", `${id} is alone in a job after only ${ageMs} ms`);
    this.#world.seen.note("lone block merged");
  }

  /**
   * Updates the coverage counters for a newly registered block.
   *
   * @param kindOf - returns the kind of the source block with the given ID.
   */
  noteAdded({ kind, origin }: BlockMeta, kindOf: (id: string) => BlockKind | undefined): void {
    const { seen } = this.#world;
    if (kind.type === "rollup") seen.note("rollup registered");
    if (!isPastDayKind(kind)) return;
    if (origin?.isRewrite) {
      seen.note("downsampled block rewritten");
      return;
    }
    seen.note(REGISTERED.get(kind.type === "downsampled" ? kind.name : "day")!);
    const [source = ""] = origin?.sources ?? [];
    const made = kindOf(source);
    if (made?.type === "downsampled") seen.note("1h block made from 5m blocks");
    if (made?.type === "daily") seen.note("daily blocks summed");
  }
}

/** Returns whether a later block of the same queue does not fit into one job with this block. */
function isTooLargeToPair(id: string, index: MetastoreState["index"], memoryBytes: number): boolean {
  const own = index.summary(id)!;
  return [...index.blockRefs()]
    .filter(({ tenant, shard, kind }) => tenant === own.tenant && shard === own.shard && kind === own.kind)
    .some(
      (other) =>
        other.id > id && new MergeMemory().add(own).add(index.summary(other.id)!).bytes > memoryBytes,
    );
}
