import type { LimitsService } from "@hearth/proto/hearth/v1";
import { isAccepted, isRejected, type Arrival, type Arrivals } from "@hearth/reports/text/arrivals";
import { compareNames } from "@hearth/reports/text/names";
import { plural } from "@hearth/reports/text/numbers";
import { formatAgo } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { createClient } from "../api/client.ts";
import { may, useConfig } from "../api/config.ts";
import { useQuery } from "../api/use-query.ts";
import { Pane } from "../controls/pane.tsx";
import { Row, Rows, Section } from "./section.tsx";

/**
 * Matches the label set that some error messages quote. It is cut from the message, where it would
 * bury the actual problem. The labels are listed under "Sender and labels" instead.
 */
const LABEL_SET = /^((?:(?! '\{).)*?)(?: with labels)? '\{.*\}'/su;

const limitsClient = createClient<typeof LimitsService>("hearth.v1.LimitsService");

export function Rejections({ arrivals = [], nowMs }: Arrivals): VNode {
  const { multitenancyEnabled, tenant } = useConfig();
  const rows = arrivals
    .filter((each) => !isAccepted(each))
    .map((each) => (
      <Row
        key={each.id}
        value={`${plural(Number(each.profileCount), "profile")}, ${ago(each.timeMs, nowMs)}`}
      >
        <b>
          {each.serviceName ?? "Unknown service"}: {each.reason?.replaceAll("_", " ")}
          {!isRejected(each) && " (dropped)"}
        </b>
        <p>
          {each.problem?.replace(LABEL_SET, "$1")}
          {each.remedy && `; ${each.remedy}`}
        </p>
        <code class="quiet">{each.setting}</code>
        <details class="quiet">
          <summary>Sender and labels</summary>
          <p>{senderOf(each)}</p>
          <code>{each.labels?.map(({ name, value }) => `${name}=${value}`).join(", ")}</code>
        </details>
      </Row>
    ));
  return (
    <Section title="Rejected profiles" note={multitenancyEnabled ? `tenant ${tenant}` : ""}>
      <Rows rows={rows} otherwise="No profiles have been rejected recently." />
    </Section>
  );
}

export function LastArrivals({ services = [], arrivals = [], profilesPerMinute, nowMs }: Arrivals): VNode {
  const rows = services
    .toSorted((a, b) => compareNames(a.serviceName ?? "", b.serviceName ?? ""))
    .map(({ serviceName, acceptedTimeMs }) => {
      const latest = arrivals.find((each) => each.serviceName === serviceName && isAccepted(each));
      return (
        <Row
          key={serviceName}
          value={acceptedTimeMs ? ago(acceptedTimeMs, nowMs) : <span class="bad">none accepted</span>}
        >
          <a class="link" href={linkTo("service", { service: serviceName })}>
            {serviceName}
          </a>{" "}
          <span class="quiet hide-phone">{latest && senderOf(latest)}</span>
          <p>{latest?.warnings?.join(" ")}</p>
        </Row>
      );
    });
  return (
    <Section
      title="Last profile of each service"
      note={`${plural(Number(profilesPerMinute ?? 0), "profile")} in the last minute`}
    >
      <Rows
        rows={rows}
        otherwise="Nothing has arrived since the server started. Check your agent’s address and tenant."
      />
      {!may("monitor") && (
        <p class="status-row quiet">
          If a service is missing, its agent may lack a valid token, which some SDKs do not report. Only
          operators can see such pushes.
        </p>
      )}
    </Section>
  );
}

export function Limits(): VNode {
  const query = useQuery(["limits"], (signal) => limitsClient("getLimits", {}, signal));
  return (
    <Section title="Limits">
      <Pane query={query}>
        {({ limits }) =>
          limits?.map(({ title, setting, value }) => (
            <Row key={setting} value={value}>
              {title} <code class="quiet">{setting}</code>
            </Row>
          ))
        }
      </Pane>
    </Section>
  );
}

function senderOf({ format, endpoint, sender = {} }: Arrival): string {
  if (endpoint === "internal") return "collected by Hearth";
  const agent = sender.userAgent ? ` (${sender.userAgent})` : "";
  return `${format ?? "sent"} via ${endpoint} from ${sender.forwardedFor ?? sender.address}${agent}`;
}

function ago(timeMs: string | undefined, nowMs: string | undefined): string {
  return formatAgo(Number(nowMs) - Number(timeMs));
}
