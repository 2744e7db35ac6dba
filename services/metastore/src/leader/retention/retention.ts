import { invariant } from "@hearth/errors";
import type { ObjectStore } from "@hearth/object-store";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { CommandProposer } from "../proposals/command-proposer.ts";
import { encodeExpireBlocks } from "../../state/command-codec.ts";
import type { MetastoreStateMachine } from "../../state/metastore-state-machine.ts";
import { readCutoffs, writeCutoffs } from "./cutoff-record.ts";
import { advanceCutoffs, type SteadyCutoffs } from "./steady-cutoffs.ts";

export interface RetentionDeps {
  readonly proposer: CommandProposer;
  readonly stateMachine: MetastoreStateMachine;
  readonly objectStore: Pick<ObjectStore, "get" | "put">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns a tenant's retention period in milliseconds, or 0 if its data is kept forever. */
  readonly retentionMsOf: (tenant: string) => number;
}

/**
 * The maximum number of blocks that one command expires. The limit keeps each command quick to
 * apply.
 */
const BATCH = 500;
const MAX_LOGGED_TENANTS = 20;

/**
 * Computes each tenant's retention cutoff from the current settings. Data older than the cutoff has
 * expired, and a cutoff of 0 means that nothing expires.
 */
export function wantedCutoffs(
  tenants: readonly string[],
  {
    nowMs,
    graceMs,
    retentionMsOf,
  }: { nowMs: number; graceMs: number; retentionMsOf: (tenant: string) => number },
): Map<string, number> {
  return new Map(
    tenants.map((tenant) => {
      const retentionMs = retentionMsOf(tenant);
      const beforeMs = Math.floor(nowMs - retentionMs - graceMs);
      return [tenant, retentionMs > 0 ? Math.max(0, beforeMs) : 0];
    }),
  );
}

/**
 * Enforces retention by removing expired blocks from the index. Only the leader should use this
 * class.
 */
export class Retention {
  readonly #deps: RetentionDeps;
  readonly #graceMs: number;
  #lastLookMs: number | undefined;

  constructor(deps: RetentionDeps, graceMs: number) {
    this.#deps = deps;
    this.#graceMs = graceMs;
  }

  /**
   * Removes all expired blocks from the index and returns how many were removed.
   *
   * @throws {UnavailableError} if some blocks may not have been removed. The next call picks up any
   *   that remain.
   */
  async expireBlocks(signal: AbortSignal): Promise<number> {
    const { proposer } = this.#deps;
    const cutoffs = await this.#cutoffs(signal);
    if (cutoffs.size === 0) return 0;
    let total = 0;
    for (;;) {
      const result = await proposer.propose(
        (envelope) => encodeExpireBlocks({ cutoffs, maxBlocks: BATCH }, envelope),
        signal,
      );
      invariant(result.type === "blocks-expired", `unexpected result of expiring: type=${result.type}`);
      total += result.blockCount;
      if (result.isComplete) return total;
    }
  }

  /**
   * Advances and saves the retention cutoffs, and returns them keyed by tenant. Tenants whose data
   * does not expire are left out.
   */
  async #cutoffs(signal: AbortSignal): Promise<Map<string, number>> {
    const { clock, objectStore, retentionMsOf, stateMachine } = this.#deps;
    const lookMs = clock.monotonicMs();
    const elapsedMs = lookMs - (this.#lastLookMs ?? lookMs);
    // Use the earlier of log time and wall-clock time. Log time can be in the future if a previous
    // leader's clock was wrong, so relying on log time alone could expire data too early.
    const nowMs = Math.min(stateMachine.state.lastStampMs, clock.nowMs());
    const tenants = stateMachine.state.index.tenants();
    const wanted = wantedCutoffs(tenants, { nowMs, graceMs: this.#graceMs, retentionMsOf });
    const before = (await readCutoffs(objectStore, signal)) ?? new Map();
    const cutoffs = advanceCutoffs(wanted, before, elapsedMs);
    this.#announceHeld(cutoffs, before);
    await writeCutoffs(objectStore, cutoffs, signal);
    this.#lastLookMs = lookMs;
    return new Map(
      Array.from(cutoffs, ([tenant, { cutoffMs }]) => [tenant, cutoffMs] as const).filter(
        ([, cutoffMs]) => cutoffMs > 0,
      ),
    );
  }

  #announceHeld(cutoffs: SteadyCutoffs, before: SteadyCutoffs): void {
    const tenants = [...cutoffs]
      .filter(([tenant, { heldMs }]) => heldMs > 0 && (before.get(tenant)?.heldMs ?? 0) === 0)
      .map(([tenant]) => tenant);
    if (tenants.length === 0) return;
    this.#deps.logger.warn(
      "much more data has expired than before, because a retention period was shortened or the clock jumped: it will be removed if this persists for a day",
      { tenantCount: tenants.length, tenants: tenants.slice(0, MAX_LOGGED_TENANTS).join() },
    );
  }
}

export interface RetentionLoopDeps extends RetentionDeps {
  /** Returns whether this node is the leader and the metastore still owns the bucket. */
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
  readonly onExpired: (blockCount: number) => void;
}

/**
 * Removes expired blocks every `cleanupIntervalMs` while this node is the leader. The first run
 * starts after one full interval.
 */
export async function expireBlocksUntil(
  deps: RetentionLoopDeps,
  { cleanupIntervalMs, cleanupGraceMs }: { cleanupIntervalMs: number; cleanupGraceMs: number },
  stop: AbortSignal,
): Promise<void> {
  const { clock, logger, mayCleanUp, onExpired } = deps;
  const retention = new Retention(deps, cleanupGraceMs);
  for (;;) {
    await clock.sleep(cleanupIntervalMs, stop);
    if (!(await mayCleanUp(stop))) continue;
    try {
      const blockCount = await retention.expireBlocks(stop);
      onExpired(blockCount);
      if (blockCount > 0) logger.info("removed expired blocks from the index", { blockCount });
    } catch (error) {
      if (stop.aborted) return;
      logger.warn("removing expired blocks failed; will retry", { error });
    }
  }
}
