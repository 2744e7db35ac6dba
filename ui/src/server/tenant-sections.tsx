import type { LimitsService } from "@hearth/proto/hearth/v1";
import { isAccepted, isRejected, type Arrival, type Arrivals } from "@hearth/reports/text/arrivals";
import { compareNames } from "@hearth/reports/text/names";
import { plural } from "@hearth/reports/text/numbers";
import {
  describeDelivery,
  describeRule,
  lastSuccessOf,
  ruleProblem,
  type RuleStatuses,
} from "@hearth/reports/text/rules";
import { formatAgo } from "@hearth/reports/text/times";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { linkTo } from "../address/router.ts";
import { createClient } from "../api/client.ts";
import { may, useConfig } from "../api/config.ts";
import { useQuery, type Query } from "../api/use-query.ts";
import { Pane } from "../controls/pane.tsx";
import { showToast } from "../controls/toast.tsx";
import { ruler, ruleStore } from "../rules/rule-clients.ts";
import { Row, Rows, Section } from "./section.tsx";

const limitsClient = createClient<typeof LimitsService>("hearth.v1.LimitsService");

const REFRESH_MS = 15_000;

/**
 * Abbreviates the quoted label set in a message, where it would bury the actual problem. The labels
 * are listed under "Sender and labels" instead.
 */
function withoutLabelSet(message: string): string {
  const start = message.indexOf("'{");
  const end = message.lastIndexOf("}'");
  return start < 0 || end < start ? message : `${message.slice(0, start)}{…}${message.slice(end + 2)}`;
}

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
          {withoutLabelSet(each.problem ?? "")}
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

/** Rules belong to one tenant, so nothing is loaded while several are selected (as `a|b`). */
export function useRules(): Query<RuleStatuses> {
  const { tenant } = useConfig();
  const key = may("read") && !tenant.includes("|") ? (["rules"] as const) : undefined;
  return useQuery(key, (signal) => ruler("listRuleStatuses", {}, signal), { refreshMs: REFRESH_MS });
}

/** The section is hidden on a server that neither evaluates rules nor has any. */
export function RecordingRules({ query }: { readonly query: Query<RuleStatuses> }): VNode | null {
  const { data, error, retry } = query;
  if (error)
    return <p class="status-section bad">The recording rules could not be loaded: {error.message}</p>;
  if (!data?.isEnabled && !data?.rules) return null;
  const rows = (data.rules ?? []).map((status) => {
    const { rule = {}, state } = status;
    return (
      <Row
        key={rule.id}
        value={lastSuccessOf(status, data.nowMs) || (state === "off" ? "not evaluated" : "no samples yet")}
      >
        <b>{rule.metricName}</b>
        <p>{describeRule(rule)}</p>
        <p class="bad">{ruleProblem(status)}</p>
        {rule.provisioned ? (
          <span class="quiet">From the server’s configuration</span>
        ) : (
          may("edit") && <DeleteButton id={rule.id ?? ""} name={rule.metricName ?? ""} onDeleted={retry} />
        )}
      </Row>
    );
  });
  const advice = may("edit")
    ? "To create one, right-click a function and choose “Record as a metric”."
    : "Creating one needs the role edit.";
  return (
    <Section title="Recording rules">
      <Rows rows={rows} otherwise={`There are no rules. ${advice}`} />
      {rows.length > 0 && <p class="status-row quiet">{describeDelivery(data)}</p>}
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

/** It takes two clicks, because a rule cannot be restored. */
function DeleteButton({ id, name, onDeleted }: { id: string; name: string; onDeleted: () => void }): VNode {
  const [isAsking, setIsAsking] = useState(false);
  const remove = (): void =>
    void ruleStore("deleteRecordingRule", { id }).then(onDeleted, (error: Error) =>
      showToast(`The rule was not deleted: ${error.message}`),
    );
  const label = isAsking ? "Delete for everyone?" : "Delete";
  return (
    <button
      class="link"
      aria-label={`${label} ${name}`}
      // Neither a double click nor a key that is held down may answer the question that it raised.
      onClick={({ detail }) => (isAsking && detail < 2 ? remove() : setIsAsking(true))}
      onKeyDown={(event) => event.repeat && event.key === "Enter" && event.preventDefault()}
      onBlur={() => setIsAsking(false)}
    >
      {label}
    </button>
  );
}
