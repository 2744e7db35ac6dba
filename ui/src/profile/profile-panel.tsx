import type { Origin, ProfileAnalysis } from "@hearth/analysis";
import { summarizePrefixes } from "@hearth/reports/text/names";
import { formatShare, type Format } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { may } from "../api/config.ts";
import { useIsPhone } from "../browser/layout.ts";
import { useShortcut } from "../browser/shortcuts.ts";
import { Icon } from "../controls/icon.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { EmptyState, EstimateCaveat, Pane } from "../controls/pane.tsx";
import { SearchField } from "../controls/search-field.tsx";
import { ROOT, truncatedWeight } from "../flame/frame-tree.ts";
import { ORIGIN_NAMES, OriginSwatch } from "../flame/origin-swatch.tsx";
import { FunctionList } from "./function-list.tsx";
import { GraphPane } from "./graph-pane.tsx";
import { ChoiceButtons } from "./list-controls.tsx";
import { useShownProfile } from "./shown-profile.ts";
import type { Source } from "./source.ts";
import { RemoveStackFilters } from "./stack-filter-controls.tsx";
import { useAnalysis, useSearch, type Analysis } from "./use-analysis.ts";

import "./profile-panel.css";

const PANES = [
  { value: "graph", label: "Flame graph only", icon: "flame" },
  { value: "", label: "Flame graph and functions", icon: "both" },
  { value: "table", label: "Functions only", icon: "table" },
] as const;

const OwnCodeDialog = onDemand(async () => (await import("../own-code/own-code-dialog.tsx")).OwnCodeDialog);

export interface ProfilePanelProps {
  readonly source: Source;
  readonly format: Format;
  /**
   * For a gauge, the mean per instance. The profile is a time-weighted sum of snapshots, so its
   * values are scaled to make the root show this mean. See docs/concepts/charts.md#gauges.
   */
  readonly gaugeTotal?: number | undefined;
  /**
   * If a filter has removed some stacks, the profile's total without that filter. It corresponds to
   * `gaugeTotal`.
   */
  readonly unfilteredTotal?: number | undefined;
  /**
   * Adds a "Labels" tab on phones. The caller shows the labels while the URL has `panes=labels`.
   */
  readonly hasLabelsTab?: boolean;
  /** How many versions of the service the profile adds up. */
  readonly versionCount?: number | undefined;
  /** The selected function's lines. */
  readonly lines?: VNode;
  /** The names of the functions that explain a change, the most important first. */
  readonly causes?: readonly string[] | undefined;
}

/** Shows one profile as a flame graph and a function list, with a search. */
export function ProfilePanel({ source, hasLabelsTab, ...rest }: ProfilePanelProps): VNode {
  const query = useAnalysis(source);
  const isPhone = useIsPhone();
  const tabs = { graph: "Flame graph", table: "Functions", ...(hasLabelsTab && { labels: "Labels" }) };
  const choices: string[] = isPhone ? Object.keys(tabs) : ["", "graph", "table"];
  const index = Math.max(0, choices.indexOf(useAddress().get("panes")));
  const panes = choices[index]!;
  useShortcut("t", () => setParams({ panes: choices[(index + 1) % choices.length] }, { replace: true }));
  return (
    <div class={`profile-panel fill shows-${panes || "both"}`}>
      <div class="seg pane-tabs only-phone">
        <ChoiceButtons parameter="panes" value={panes} labels={tabs} />
      </div>
      <Pane class="fill" query={query}>
        {(analysis) =>
          analysis.result.total > 0 ? (
            <Profile analysis={analysis} {...rest} panes={panes} />
          ) : (
            <EmptyState title="No samples">
              <p>
                {source.selection?.filter
                  ? "No stack passes the filters on functions."
                  : "Nothing was measured in this selection. Try another profile type or time range."}
              </p>
              <EstimateCaveat estimate={analysis.result.estimate} />
              <RemoveStackFilters />
            </EmptyState>
          )
        }
      </Pane>
    </div>
  );
}

interface ProfileProps extends Omit<ProfilePanelProps, "source" | "hasLabelsTab"> {
  readonly analysis: Analysis<ProfileAnalysis>;
  readonly panes: string;
}

function Profile(props: ProfileProps): VNode {
  const { analysis, gaugeTotal, unfilteredTotal, versionCount, lines, panes, format: formatValue } = props;
  const search = useSearch(analysis);
  const { total, estimate } = analysis.result;
  const scale = gaugeTotal === undefined ? 1 : gaugeTotal / (unfilteredTotal ?? total);
  useShownProfile({ source: analysis.source, scale });
  const format: Format = (value) => formatValue(value * scale);
  const rootLabel = `${analysis.source.selection?.filter ? "Filtered" : "All"}  ${format(total)}${gaugeTotal === undefined ? ", summed over all samples" : " per instance"}`;
  return (
    <>
      <div class="tools">
        <SearchField label="Find a function">
          {search.data &&
            (search.data.matched > 0 ? formatShare(search.data.matched / search.data.total) : "No matches")}
        </SearchField>
        {search.data?.matched === 0 && search.data.estimate ? (
          <EstimateCaveat estimate={search.data.estimate} />
        ) : (
          <OwnCodeButton {...analysis} />
        )}
        <div class="seg hide-phone">
          {PANES.map(({ value, label, icon }) => (
            <button
              key={value}
              title={label}
              aria-label={label}
              aria-pressed={value === panes}
              onClick={() => setParams({ panes: value }, { replace: true })}
            >
              <Icon name={icon} />
            </button>
          ))}
        </div>
      </div>
      <div class="panes">
        <GraphPane
          analysis={analysis}
          rootLabel={rootLabel}
          format={format}
          lines={lines}
          causes={props.causes}
          samplingInterval={estimate?.samplingInterval}
        />
        <Pane class="list-pane fill" query={{ ...search, data: search.data ?? analysis.result }}>
          {(listed) => (
            <FunctionList analysis={analysis} listed={listed} format={format} versionCount={versionCount} />
          )}
        </Pane>
      </div>
    </>
  );
}

/** Shows the share of own code. Its tooltip has those of libraries and the other origins. */
function OwnCodeButton({ result, tree }: Analysis<ProfileAnalysis>): VNode {
  const [isEditing, setEditing] = useState(false);
  const shareOf = (value: number): string => formatShare(value / result.total);
  const guess = summarizePrefixes(result.ownCode.inferredPrefixes);
  const truncated = truncatedWeight(tree, ROOT);
  const details = [
    "Self, without calls:",
    ...(Object.keys(ORIGIN_NAMES) as Origin[])
      .filter((origin) => result.selfByOwner[origin] > 0)
      .map((origin) => `${ORIGIN_NAMES[origin]} ${shareOf(result.selfByOwner[origin])}`),
    truncated > 0 && `Left out of the graph until you zoom in: ${shareOf(truncated)}`,
    guess && `Your code seems to be ${guess}`,
    may("edit") && "Click to choose which code is yours.",
  ];
  return (
    <div class="owners grow">
      <button
        class="button bare"
        title={details.filter(Boolean).join("\n")}
        disabled={!may("edit")}
        aria-haspopup="dialog"
        onPointerEnter={OwnCodeDialog.preload}
        onClick={() => setEditing(true)}
      >
        <OriginSwatch origin="own" />
        {ORIGIN_NAMES.own} <b>{shareOf(result.selfByOwner.own)}</b>
      </button>
      {isEditing && <OwnCodeDialog result={result} onClose={() => setEditing(false)} />}
    </div>
  );
}
