import { hasLeader, isReady, type Cluster } from "@hearth/reports/text/health";
import { formatBytes, formatCount, formatNanos, formatNumber, plural } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";

import { Sparkline } from "../chart/sparkline.tsx";

/** The cluster's metrics at one point in time. */
type Point = NonNullable<Cluster["current"]>;

interface Stage {
  readonly title: string;
  readonly unit: string;
  /** Returns NaN if there is nothing to measure. */
  readonly measure: (point: Point) => number | undefined;
  readonly facts: (point: Point, cluster: Cluster) => Record<string, string>;
  /** The components of Hearth whose readiness is shown, keyed by the text to display. */
  readonly components: Record<string, string>;
}

const STAGES: readonly Stage[] = [
  {
    title: "Received",
    unit: "profiles/s",
    measure: (point) => point.acceptedProfilesPerSecond,
    facts: ({ receivedBytesPerSecond = 0, rejectedProfilesPerSecond = 0 }) => ({
      Data: `${formatBytes(receivedBytesPerSecond)}/s`,
      Rejected: `${formatNumber(rejectedProfilesPerSecond)} profiles/s`,
    }),
    components: { Distributors: "distributor" },
  },
  {
    title: "Stored",
    unit: "ms per write",
    measure: ({ writeSecondsPerSecond = 0, writesPerSecond = 0 }) =>
      (1000 * writeSecondsPerSecond) / writesPerSecond,
    facts: ({ bufferedBytes = 0 }) => ({ Buffered: formatBytes(bufferedBytes) }),
    components: { Writers: "segment-writer", Metastore: "metastore" },
  },
  {
    title: "Compacted",
    unit: "segments waiting",
    measure: (point) => point.waitingSegments,
    facts: ({ oldestWaitingSeconds = 0, blocks = 0 }, cluster) => ({
      Oldest: oldestWaitingSeconds ? formatNanos(oldestWaitingSeconds * 1e9) : "–",
      Blocks: hasLeader(cluster) ? formatCount(blocks) : "–",
    }),
    components: { Workers: "compaction-worker" },
  },
  {
    title: "Queried",
    unit: "reads/s",
    measure: (point) => point.readsPerSecond,
    facts: ({ runningReads = 0, rejectedReadsPerSecond = 0 }) => ({
      Running: plural(runningReads, "read"),
      Rejected: `${formatNumber(rejectedReadsPerSecond)} reads/s`,
    }),
    components: { Backends: "query-backend" },
  },
];

/** Shows the four stages in the life of a profile, each with a chart of the past hour. */
export function Stages({ cluster }: { readonly cluster: Cluster }): VNode {
  const { points = [], current = {} } = cluster;
  // `data-volatile` marks content that screenshot tests ignore.
  return (
    <div class="stages" data-volatile>
      {STAGES.map(({ title, unit, measure, facts, components }) => (
        <div key={title}>
          <h2>{title}</h2>
          <p>
            <b>{formatMeasure(measure(current) ?? 0)}</b> {unit}
          </p>
          <Sparkline values={[...points, current].map((point) => measure(point) ?? 0)} />
          <dl>
            {Object.entries(facts(current, cluster)).map(([label, value]) => (
              <div key={label}>
                <dt>{label}</dt>
                <dd>{value}</dd>
              </div>
            ))}
            {Object.entries(components).map(([label, component]) => (
              <div key={label}>
                <dt>{label}</dt>
                {readinessOf(component, cluster)}
              </div>
            ))}
          </dl>
        </div>
      ))}
    </div>
  );
}

function formatMeasure(value: number): string {
  return Number.isInteger(value) ? formatCount(value) : formatNumber(value);
}

function readinessOf(component: string, { processes = [] }: Cluster): VNode {
  const running = processes.filter(({ components }) => components?.includes(component));
  const readyCount = running.filter(isReady).length;
  return readyCount > 0 && readyCount === running.length ? (
    <dd class="good">ready</dd>
  ) : (
    <dd class="bad">
      {readyCount} of {running.length} ready
    </dd>
  );
}
