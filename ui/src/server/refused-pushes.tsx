import type { Cluster } from "@hearth/wording/health";
import { plural } from "@hearth/wording/numbers";
import { describeRefusedSender } from "@hearth/wording/refused-pushes";
import { formatAgo } from "@hearth/wording/times";
import type { VNode } from "preact";

import { Row, Rows, Section } from "./section.tsx";

/** Lists the senders without valid credentials. It shows nothing without authentication. */
export function RefusedPushes({ cluster: { refused } }: { readonly cluster: Cluster }): VNode | null {
  if (!refused) return null;
  const rows = (refused.senders ?? []).map((sender) => {
    const { title, remedy, origin } = describeRefusedSender(sender);
    const ago = formatAgo(Number(refused.nowMs) - Number(sender.lastTimeMs));
    return (
      <Row key={`${title}\n${origin}`} value={`${plural(Number(sender.count), "request")}, ${ago}`}>
        <b>{title}</b>
        <p>{remedy}</p>
        <p class="quiet">From {origin}</p>
      </Row>
    );
  });
  return (
    <Section title="Refused pushes" note="all tenants">
      <Rows rows={rows} otherwise="No push has been refused for its credentials in the past hour." />
    </Section>
  );
}
