import { parseFilters, selectorOf } from "@hearth/reports/text/filters";
import { CPU_TYPE_ID } from "@hearth/reports/text/profile-types";
import {
  describeDelivery,
  describeRule,
  overlappingRule,
  ruleMatchers,
  RULER_IS_OFF,
  suggestMetricName,
  type RuleStatuses,
} from "@hearth/reports/text/rules";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { currentAddress } from "../address/router.ts";
import { useQuery } from "../api/use-query.ts";
import { Dialog } from "../controls/dialog.tsx";
import { FormError, openDialog, useSaveState } from "../controls/form.tsx";
import { Pane } from "../controls/pane.tsx";
import { showToast } from "../controls/toast.tsx";
import { labelFilters } from "../selection/sample-ids.ts";
import { ruler, ruleStore } from "./rule-clients.ts";
import "./rules.css";

interface RuleDialogProps {
  readonly functionName: string;
  readonly onClose: () => void;
}

/** Offers a recording rule for a function in the profiles that the URL selects. */
export function openRuleDialog(functionName: string): void {
  openDialog((close) => <RuleDialog functionName={functionName} onClose={close} />);
}

function RuleDialog(props: RuleDialogProps): VNode {
  const query = useQuery(["ruler"], (signal) => ruler("listRuleStatuses", {}, signal));
  return (
    <Dialog title="Record as a metric" onClose={props.onClose}>
      <Pane class="rule-form" query={query}>
        {(statuses) =>
          statuses.isEnabled ? <RuleForm {...props} statuses={statuses} /> : <p>{RULER_IS_OFF}</p>
        }
      </Pane>
    </Dialog>
  );
}

function RuleForm({ functionName, onClose, statuses }: RuleDialogProps & { statuses: RuleStatuses }): VNode {
  const { get } = currentAddress.value;
  const typeId = get("type", CPU_TYPE_ID);
  const [metricName, setMetricName] = useState(suggestMetricName(typeId, functionName));
  const [labels, setLabels] = useState("service_name");
  const rule = {
    metricName,
    matchers: ruleMatchers(typeId, selectorOf(get("service"), labelFilters(parseFilters(get("q")).filters))),
    groupBy: labels.split(/[\s,]+/u).filter(Boolean),
    stacktraceFilter: { functionName: { functionName } },
  };
  const status = useSaveState(() => {
    onClose();
    showToast("The rule was created. The Server view shows its results.");
  });
  const create = async (): Promise<void> => {
    // `statuses` may come from the cache, and lack a rule that was created a moment ago.
    const other = overlappingRule(rule, await ruler("listRuleStatuses", {}));
    if (other)
      throw new Error(
        `A rule already records this metric: ${describeRule(other)}. Sums would count both, so choose another name.`,
      );
    await ruleStore("upsertRecordingRule", rule);
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (!status.isSaving) status.track(create());
  };
  return (
    <form aria-busy={status.isSaving} onSubmit={onSubmit}>
      <p>
        <b>{describeRule({ ...rule, profileType: typeId })}</b>
      </p>
      <p>The metric includes the function’s callees. {describeDelivery(statuses)}</p>
      <TextField label="Metric" value={metricName} onInput={setMetricName} />
      <TextField label="One series per" value={labels} onInput={setLabels} />
      <FormError problem={status.problem} />
      <button class="button main">Create the rule</button>
    </form>
  );
}

function TextField(props: { label: string; value: string; onInput: (text: string) => void }): VNode {
  return (
    <label class="field">
      {props.label}
      <input
        value={props.value}
        autocapitalize="off"
        spellcheck={false}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </label>
  );
}
