import { systemClock } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { metricOf } from "../cluster/cluster.ts";
import { restartEach } from "../cluster/disruptions.ts";
import { type Component, COMPONENTS } from "../durability/components.ts";
import { type Day, type Span } from "./day.ts";
import type { Site } from "./site.ts";

const OUTAGE_MS = 25_000;
/** A fault explains failures for this long after its end: timeouts run out, and leases expire. */
const AFTERMATH_MS = 20_000;
/** The alerts look back five minutes, so the day ends with a longer time without faults. */
const CALM_END_MS = 7 * MINUTE_MS;

export interface Fault {
  readonly name: string;
  readonly kind: "kill" | "outage" | "restart";
  readonly inject: (site: Site) => Promise<unknown>;
}

export type InjectedFault = Pick<Fault, "name" | "kind"> & Span;

/** A failed request, or an error in a log. */
export interface Incident {
  readonly timeMs: number;
  /** When a failed request was sent. A slow one can meet a fault, and end long after it. */
  readonly sentMs?: number;
  /** The tenant or the process. */
  readonly source: string;
  readonly message: string;
}

const OUTAGE: Fault = { name: "the bucket hangs", kind: "outage", inject: freezeBucket };

/**
 * Process 0 of each service is never touched, so that leaks can show. Each of the others is
 * replaced twice in a round, which is once less than the alert about restarts allows in an hour.
 */
const ROUND: readonly Fault[] = [
  kill("segment-writer", 1),
  kill("metastore", 1),
  OUTAGE,
  kill("query-backend", 1),
  kill("distributor", 1),
  { name: "rolling restart", kind: "restart", inject: restartOthers },
  kill("compaction-worker", 1),
  OUTAGE,
  kill("metastore", 2),
  kill("query-frontend", 1),
  kill("segment-writer", 2),
  OUTAGE,
];

/** Spreads a round of faults for each real hour evenly over the day. */
export function planFaults(day: Day): { readonly atMs: number; readonly fault: Fault }[] {
  const roundCount = Math.max(1, Math.floor((day.endMs - day.startMs) / (60 * MINUTE_MS)));
  const faults = Array.from({ length: roundCount }, () => ROUND).flat();
  const firstMs = day.timeOf(2);
  const lastMs = Math.min(day.timeOf(21), day.endMs - CALM_END_MS);
  return faults.map((fault, n) => ({
    fault,
    atMs: firstMs + ((lastMs - firstMs) * n) / (faults.length - 1),
  }));
}

/** A rolling restart explains nothing, because nobody should notice it. */
export function unexplained(incidents: readonly Incident[], faults: readonly InjectedFault[]): Incident[] {
  const harmful = faults.filter(({ kind }) => kind !== "restart");
  return incidents.filter(
    ({ timeMs, sentMs = timeMs }) =>
      !harmful.some(
        ({ startMs, endMs }) => timeMs >= startMs && (sentMs <= endMs || timeMs <= endMs + AFTERMATH_MS),
      ),
  );
}

/** Returns the index of the metastore node that leads, or -1 if none does. */
export async function leaderOf({ cluster }: Site): Promise<number> {
  const metric = 'pyroscope_metastore_raft_state{state="Leader"}';
  const states = cluster.members("metastore").map((member) => metricOf(member, metric).catch(() => 0));
  return (await Promise.all(states)).indexOf(1);
}

function kill(component: Component, index: number): Fault {
  const inject = ({ cluster }: Site): Promise<void> => cluster.restart(component, index, "SIGKILL");
  return { name: `kill -9 ${component}-${index}`, kind: "kill", inject };
}

async function restartOthers({ cluster }: Site): Promise<void> {
  for (const component of COMPONENTS) await restartEach(cluster, component, { from: 1 });
}

/** Requests that were sent meanwhile take effect afterwards, long after their senders gave up. */
async function freezeBucket({ store }: Site): Promise<void> {
  store.signal("SIGSTOP");
  await systemClock.sleep(OUTAGE_MS);
  store.signal("SIGCONT");
}
