import type { Cluster } from "@hearth/reports/text/health";
import { plural } from "@hearth/reports/text/numbers";
import { describeRejectedSender } from "@hearth/reports/text/rejected-pushes";
import { formatAgo } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { Row, Rows, Section } from "./section.tsx";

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
