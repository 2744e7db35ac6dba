import type { ClusterService } from "@hearth/proto/hearth/v1";
import {
  describeRejectedSender,
  describeStorage,
  isReady,
  stateOf,
  type Cluster,
} from "@hearth/reports/text/health";
import { formatBytes, plural } from "@hearth/reports/text/numbers";
import { formatAgo, formatDuration } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { createClient } from "../api/client.ts";
import { session } from "../api/session.ts";
import { useQuery, type Query } from "../api/use-query.ts";
import { Pane } from "../controls/pane.tsx";
import { Row, Rows, Section } from "./section.tsx";

const REFRESH_MS = 5000;

const client = createClient<typeof ClusterService>("hearth.v1.ClusterService");

/** @param isServed - whether this port serves the operator APIs. If not, nothing is loaded. */
export function useCluster(isServed: boolean): Query<Cluster> {
  return useQuery(isServed ? ["cluster"] : undefined, fetchCluster, { refreshMs: REFRESH_MS });
}

export function Processes({ cluster: { processes = [], notes = [] } }: { readonly cluster: Cluster }): VNode {
  return (
    <Section title="Processes" note={`${processes.filter(isReady).length} of ${processes.length} ready`}>
      {processes.map((each) => (
        <Row key={each.name} value={<span class={isReady(each) ? "good" : "bad"}>{stateOf(each)}</span>}>
          <p data-volatile>
            <b>{each.name}</b>
            {each.version &&
              ` · version ${each.version} · up ${formatDuration(Number(each.uptimeMs ?? 0))} · ${formatBytes(Number(each.memoryBytes))}`}
          </p>
          <p class="quiet">
            {each.components
              ?.map((component) =>
                component === "metastore" && each.isMetastoreLeader ? "metastore (leader)" : component,
              )
              .join(", ")}
          </p>
          <p class="bad">{each.problem || each.indexProblem}</p>
        </Row>
      ))}
      {notes.map((note) => (
        <p key={note} class="status-row quiet">
          {note}
        </p>
      ))}
    </Section>
  );
}

export function Storage({ cluster }: { readonly cluster: Cluster }): VNode {
  return (
    <Section title="Storage">
      <p class="status-row storage-forecast" data-volatile>
        {describeStorage(cluster)}
      </p>
    </Section>
  );
}

export function ChangedSettings(): VNode {
  const query = useQuery(["changed settings"], (signal) => client("listChangedSettings", {}, signal));
  return (
    <Section title="Settings that differ from the defaults">
      <Pane query={query}>
        {({ settings }) =>
          settings?.map(({ name, value }) => (
            <Row key={name} value={value}>
              <code>{name}</code>
            </Row>
          )) ?? <p class="status-row quiet">None</p>
        }
      </Pane>
    </Section>
  );
}

/** Lists the senders without valid credentials. It shows nothing without authentication. */
export function RejectedPushes({ cluster: { rejected } }: { readonly cluster: Cluster }): VNode | null {
  if (!rejected) return null;
  const rows = (rejected.senders ?? []).map((sender) => {
    const { title, remedy, origin } = describeRejectedSender(sender);
    const ago = formatAgo(Number(rejected.nowMs) - Number(sender.lastTimeMs));
    return (
      <Row key={`${title}\n${origin}`} value={`${plural(Number(sender.count), "request")}, ${ago}`}>
        <b>{title}</b>
        <p>{remedy}</p>
        <p class="quiet">From {origin}</p>
      </Row>
    );
  });
  return (
    <Section title="Unauthorized pushes" note="all tenants">
      <Rows rows={rows} otherwise="No push has been rejected for its credentials in the past hour." />
    </Section>
  );
}

async function fetchCluster(signal: AbortSignal): Promise<Cluster> {
  const [processes, history, rejected] = await Promise.all([
    client("listProcesses", {}, signal),
    client("getMetricHistory", {}, signal),
    session.value ? client("listRejectedPushes", {}, signal) : undefined,
  ]);
  return { ...processes, ...history, rejected };
}
