import {
  describeDelivery,
  describeRule,
  lastSuccessOf,
  ruleProblem,
  type RuleStatuses,
} from "@hearth/reports/text/rules";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { may, useConfig } from "../api/config.ts";
import { useQuery, type Query } from "../api/use-query.ts";
import { showToast } from "../controls/toast.tsx";
import { ruler, ruleStore } from "../rules/rule-clients.ts";
import { Row, Rows, Section } from "./section.tsx";

const REFRESH_MS = 15_000;

/** Rules belong to one tenant, so nothing is loaded while several are selected. */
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
      onClick={isAsking ? remove : () => setIsAsking(true)}
      onBlur={() => setIsAsking(false)}
    >
      {label}
    </button>
  );
}
