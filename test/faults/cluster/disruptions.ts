import { systemClock } from "@hearth/runtime";

import { type Component, COMPONENTS } from "../durability/components.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { type Cluster, metricOf } from "./cluster.ts";
import { flood } from "./flood.ts";

export interface Disruption {
  readonly name: string;
  /**
   * Whether the disruption shuts processes down gracefully. If it does, no request is allowed to
   * fail.
   */
  readonly isGraceful: boolean;
  readonly run: (cluster: Cluster) => Promise<void>;
}

/**
 * How long a process stays frozen. This exceeds the maximum time allowed for a request, so callers
 * cannot pass the test by simply waiting out the freeze.
 */
const FREEZE_MS = 11_000;
/**
 * How long to wait after a restart so that callers can discover the new process. It plays the same
 * role as `minReadySeconds` in Kubernetes.
 */
const MIN_READY_MS = 1_500;
/** This needs four shards. */
const PEAK = { durationMs: 30_000, agentCount: 300, perSecond: 130 };

export const disruptions: readonly Disruption[] = [
  ...COMPONENTS.map((component) => ({
    name: `restart each ${component}`,
    isGraceful: true,
    run: (cluster: Cluster) => restartEach(cluster, component),
  })),
  ...COMPONENTS.map((component) => ({
    name: `kill a ${component}`,
    isGraceful: false,
    run: async (cluster: Cluster) => cluster.restart(component, await busiest(cluster, component), "SIGKILL"),
  })),
  ...(["metastore", "segment-writer", "query-backend"] as const).map((component) => ({
    name: `freeze a ${component}`,
    isGraceful: false,
    run: (cluster: Cluster) => freeze(cluster, component),
  })),
  ...(
    [
      ["segment-writer", 5],
      ["segment-writer", 2],
      ["query-backend", 3],
      ["query-backend", 1],
    ] as const
  ).map(([component, count]) => ({
    name: `scale ${component}s to ${count}`,
    isGraceful: true,
    run: (cluster: Cluster) => scale(cluster, component, count),
  })),
];

/** The metric that `busiest` compares in order to find the busiest process of each component. */
const WORK: Partial<Record<Component, string>> = {
  metastore: 'pyroscope_metastore_raft_state{state="Leader"}',
  "segment-writer": "pyroscope_segment_writer_flushes_total",
  "query-backend": "pyroscope_query_backend_read_duration_seconds_count",
};

/** Restarts the processes of a component one by one, beginning with the index `from`. */
export async function restartEach(cluster: Cluster, component: Component, { from = 0 } = {}): Promise<void> {
  for (let index = from; index < cluster.members(component).length; index++) {
    await cluster.restart(component, index, "SIGTERM");
    await systemClock.sleep(MIN_READY_MS);
  }
}

/**
 * Finds the busiest process that runs `component`, suspends it for a while, and then replaces it.
 * This simulates the loss of a machine: the process stops responding, but its connections stay
 * open.
 */
async function freeze(cluster: Cluster, component: Component): Promise<void> {
  const index = await busiest(cluster, component);
  process.kill(cluster.members(component)[index]!.pid, "SIGSTOP");
  await systemClock.sleep(FREEZE_MS);
  await cluster.restart(component, index, "SIGKILL");
}

async function scale(cluster: Cluster, component: Component, count: number): Promise<void> {
  const before = cluster.members(component).length;
  await cluster.scale(component, count);
  if (count <= before) return;
  // The steady load fits in one shard, so only a peak gives the new writers work.
  const urls = cluster.members("distributor").map(({ url }) => url);
  if (component === "segment-writer") await flood({ urls, ...PEAK });
  await busiest(cluster, component, before);
}

/**
 * Returns the index of the busiest process that runs `component`, ignoring indexes below `from`.
 * Waits until at least one of these processes has done some work. If `WORK` has no metric for the
 * component, simply returns `from`.
 */
async function busiest(cluster: Cluster, component: Component, from = 0): Promise<number> {
  const metric = WORK[component];
  if (metric === undefined) return from;
  let work: number[] = [];
  const hasWork = async (): Promise<boolean> => {
    await systemClock.sleep(200);
    work = await Promise.all(
      cluster
        .members(component)
        .slice(from)
        .map((member) => metricOf(member, metric)),
    );
    return Math.max(...work) > 0;
  };
  await waitUntil(hasWork, {
    timeoutMs: 60_000,
    what: () => `a ${component} from number ${from} on has work`,
  });
  return from + work.indexOf(Math.max(...work));
}
