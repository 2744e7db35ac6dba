import type { BuildLocation } from "@hearth/object-store";
import { type Clock, type TaskGroup, withTimeLimit } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { kindOfLevel } from "@hearth/block";

import type { BackendClient } from "../clients.ts";

export interface RepairDeps {
  readonly backend: BackendClient;
  /** Removes a block from the metastore's index, with all that is in it. */
  readonly discardBlock: (id: string, signal: AbortSignal) => Promise<unknown>;
  readonly discardIndex: (build: BuildLocation, id: string, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Limits the damage if the bucket wrongly reports all objects as missing. */
const MAX_REPAIRS_PER_PERIOD = 16;
const PERIOD_MS = 10 * 60_000;
const TIME_LIMIT = { ms: 30_000, what: "discarding derived data" };

/**
 * Wraps the backend to discard the rollups (downsampled copies of blocks) and the indexes of debug
 * files that it cannot read. Compaction workers then build them again.
 */
export function withRepairs(deps: RepairDeps, tasks: TaskGroup): BackendClient {
  const { backend, clock, logger } = deps;
  const startedMs = new Map<string, number>();
  const repair = (name: string, discard: (signal: AbortSignal) => Promise<unknown>): void => {
    for (const [old, ms] of startedMs) if (clock.monotonicMs() - ms >= PERIOD_MS) startedMs.delete(old);
    if (startedMs.has(name) || startedMs.size >= MAX_REPAIRS_PER_PERIOD) return;
    startedMs.set(name, clock.monotonicMs());
    logger.warn("derived data is missing or corrupt, and will be built again", { name });
    tasks.spawn(name, async (stop) => void (await withTimeLimit(TIME_LIMIT, clock, discard, stop)));
  };
  return {
    async invoke(request, signal) {
      const response = await backend.invoke(request, signal);
      for (const { id = "", level = 0 } of request.blocks ?? [])
        if (kindOfLevel(level).type === "rollup" && response.unusableRollups[id])
          repair(`rollup ${id}`, (stop) => deps.discardBlock(id, stop));
      for (const [build, id] of Object.entries(response.symbolization?.unreadableIndexes ?? {})) {
        const [tenant = "", buildId = ""] = build.split("/");
        repair(`index of ${build}`, (stop) => deps.discardIndex({ tenant, buildId }, id, stop));
      }
      return response;
    },
  };
}
