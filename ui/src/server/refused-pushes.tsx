import type { Cluster } from "@hearth/wording/health";
import { plural } from "@hearth/wording/numbers";
import { formatAgo } from "@hearth/wording/times";
import type { VNode } from "preact";

import { Row, Rows, Section } from "./section.tsx";

const REASONS: Readonly<Record<string, { readonly title: string; readonly remedy: string }>> = {
  no_credentials: {
    title: "No token",
    remedy:
      "Give the agent a token as its Basic password. Some SDKs send it only if the user name is set too.",
  },
  invalid_token: {
    title: "Unknown or revoked token",
    remedy: "Check the agent’s token for typos, or give it a new one.",
  },
  expired_token: {
    title: "Expired token",
    remedy: "Give the agent a new token, or move the date “expires” in -auth.file.",
  },
  invalid_session: { title: "Ended session", remedy: "Send a token instead of a browser’s cookie." },
  wrong_tenant: {
    title: "Wrong tenant",
    remedy: "Correct the agent’s tenant ID, or add that tenant to the token in -auth.file.",
  },
  missing_role: {
    title: "Missing role",
    remedy: "Give the agent a token that has the role write in its tenant.",
  },
};

/** Lists the senders without valid credentials. It shows nothing without authentication. */
export function RefusedPushes({ cluster: { refused } }: { readonly cluster: Cluster }): VNode | null {
  if (!refused) return null;
  const rows = (refused.senders ?? []).map(
    ({ reason = "", tokenName, address, forwardedFor, userAgent, count, lastTimeMs }) => (
      <Row
        key={[reason, tokenName, address, forwardedFor, userAgent].join("\n")}
        value={`${plural(Number(count), "request")}, ${formatAgo(Number(refused.nowMs) - Number(lastTimeMs))}`}
      >
        <b>
          {REASONS[reason]?.title ?? reason}
          {tokenName && ` (token “${tokenName}”)`}
        </b>
        <p>{REASONS[reason]?.remedy}</p>
        <p class="quiet">
          From {forwardedFor && `${forwardedFor} via `}
          {address}
          {userAgent && ` (${userAgent})`}
        </p>
      </Row>
    ),
  );
  return (
    <Section title="Refused pushes" note="all tenants">
      <Rows rows={rows} otherwise="No push has been refused for its credentials in the past hour." />
    </Section>
  );
}
