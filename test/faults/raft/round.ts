import { systemClock, type Random } from "@hearth/runtime";

import { waitUntil } from "../../support/wait-until.ts";
import { faults, gracefulFaults, type FaultName } from "./faults.ts";
import { checkFinalState, checkHistory, type Registration } from "./history.ts";
import { type FailedOperation, Load, readTenant } from "./load.ts";
import { longestPauseMs } from "./pauses.ts";
import type { RaftCluster } from "./raft-cluster.ts";

/**
 * The number of writes that must succeed before the fault, and again after it, to show that the
 * group is working.
 */
const STEADY = 20;
const RESPOND_WITHIN_MS = 30_000;
const RESPONSE_TIMEOUT_MS = 10_000;

export interface RoundReport {
  readonly fault: FaultName;
  readonly violations: readonly string[];
  readonly registrations: readonly Registration[];
  readonly readCount: number;
  readonly acknowledgedCount: number;
  /**
   * The operations that failed. They count as violations only if the injected fault is listed in
   * `gracefulFaults`.
   */
  readonly failures: readonly FailedOperation[];
  /**
   * The longest period in which no write was acknowledged, measured between the start of the fault
   * and the group's recovery.
   */
  readonly pauseMs: number;
}

/**
 * Injects one fault under load, waits for the group to recover, and checks that the responses to
 * clients were linearizable. Each round uses a separate tenant.
 */
export async function faultRound(
  cluster: RaftCluster,
  fault: FaultName,
  { tenant, random }: { readonly tenant: string; readonly random: Random },
): Promise<RoundReport> {
  await using load = await Load.start(cluster.addresses, tenant, Math.floor(random.next() * 2 ** 32));
  await load.untilAcknowledged(STEADY);
  const faultMs = systemClock.monotonicMs();
  await faults[fault]({ cluster, load, random });
  await cluster.untilHealthy();
  await load.untilAcknowledged(STEADY);
  await load.stop();
  const { history, failures, acknowledgedMs } = load;
  const violations = [
    ...checkHistory(history),
    ...checkFinalState(history.registrations, await seenByEach(cluster, tenant)),
    ...(gracefulFaults.has(fault) ? failures.map(describeFailure) : []),
  ];
  return {
    fault,
    violations,
    registrations: history.registrations,
    readCount: history.reads.length,
    acknowledgedCount: acknowledgedMs.length,
    failures,
    pauseMs: longestPauseMs(acknowledgedMs, faultMs),
  };
}

/**
 * Queries each member directly for a tenant's blocks. Returns a map from each member's slot to the
 * block IDs that the member reported.
 */
export async function seenByEach(cluster: RaftCluster, tenant: string): Promise<Map<string, string[]>> {
  const seen = new Map<string, string[]>();
  for (const slot of cluster.members) {
    let reason = "";
    const ask = async (): Promise<boolean> => {
      try {
        seen.set(
          `${slot}`,
          await readTenant(cluster.node(slot).metastore.metadataQuery, tenant, RESPONSE_TIMEOUT_MS),
        );
        return true;
      } catch (error) {
        reason = String(error);
        return false;
      }
    };
    await waitUntil(ask, { timeoutMs: RESPOND_WITHIN_MS, what: () => `node ${slot} responds: ${reason}` });
  }
  return seen;
}

export function describeFailure({ what, startMs, endMs, reason }: FailedOperation): string {
  return `a ${what} failed after ${Math.round(endMs - startMs)} ms: ${reason}`;
}
