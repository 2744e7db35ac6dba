import type { Comparison, Finding } from "@hearth/findings";
import { evaluationOf } from "@hearth/findings/verdicts";
import { scalingOf } from "@hearth/reports/text/comparison";
import { formatFilters } from "@hearth/reports/text/filters";
import { formatShare } from "@hearth/reports/text/numbers";
import { profileType, typeOfLevels } from "@hearth/reports/text/profile-types";
import { formatRange, formatTime } from "@hearth/reports/text/times";
import type { ComponentChildren, VNode } from "preact";
import { useRef } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import type { Changes } from "../changes/use-changes.ts";
import { onDemand } from "../controls/on-demand.tsx";
import { EmptyState, EstimateCaveat, Pane } from "../controls/pane.tsx";
import { SearchField } from "../controls/search-field.tsx";
import { GraphPane } from "../profile/graph-pane.tsx";
import { ChoiceButtons } from "../profile/list-controls.tsx";
import { comparisonSource } from "../profile/source.ts";
import { RemoveStackFilters } from "../profile/stack-filter-controls.tsx";
import { useAnalysis, useSearch, type Analysis } from "../profile/use-analysis.ts";
import { useNow } from "../time/use-time-range.ts";
import { CallList, ComparedFunctions } from "./compared-functions.tsx";
import { Findings, ReleaseNote } from "./findings.tsx";
import { useEarliestMs, type Side, type Sides } from "./use-sides.ts";

const NORMALIZATIONS = { rate: "Totals", share: "Shares" };
const LISTS = { calls: "What changed", own: "Your functions", all: "All functions" };

const Lines = onDemand(async () => (await import("../lines/lines.tsx")).Lines);

export function ComparisonPane({
  sides,
  changes,
}: {
  readonly sides: Sides;
  readonly changes: Changes | undefined;
}): VNode {
  const query = useAnalysis(comparisonSource(sides.a.selection, sides.b.selection));
  // The previous result stays on screen while a new one loads. Remember the sides that it was
  // loaded for, so that it is not shown with the filters and units of the new sides.
  const visible = useRef(sides);
  if (!query.isLoading) visible.current = sides;
  return (
    <Pane class="fill" query={query}>
      {(analysis) => {
        const empty = [visible.current.a, visible.current.b].find(
          ({ key }) => analysis.result[key].total === 0,
        );
        return empty ? (
          <EmptySide side={empty} result={analysis.result} />
        ) : (
          <Result
            analysis={analysis}
            sides={visible.current}
            note={changes && <ReleaseNote sides={visible.current} changes={changes} />}
          />
        );
      }}
    </Pane>
  );
}

function Result({
  analysis,
  sides,
  note,
}: {
  readonly analysis: Analysis<Comparison>;
  readonly sides: Sides;
  readonly note: ComponentChildren;
}): VNode {
  const { result } = analysis;
  const type = typeOfLevels(profileType(sides.a.selection.typeId), result);
  const search = useSearch(analysis);
  const { get } = useAddress();
  const norm = get("norm");
  // "Same work" factors out the change in load. That needs a verdict on two versions, and does not
  // apply to a gauge such as the heap, which does not grow in step with the load.
  const hasWork = !type.isGauge && result.finding && evaluationOf(result.finding) !== "";
  const usual = hasWork ? "work" : "rate";
  const normalization = norm === "rate" || norm === "share" ? norm : usual;
  // The list "What changed" cannot be searched or scaled, so after a search or with another
  // scaling, the default list is "All functions".
  const list = get("list", get("find") || normalization !== usual ? "all" : "calls");
  const scaling = scalingOf(result, { type, normalization });
  return (
    <div class="comparison">
      <div class="comparison-lists fill">
        {result.finding && (
          <Findings result={result} finding={result.finding} sides={sides} type={type}>
            {note}
          </Findings>
        )}
        <div class="function-row list-head">
          <span class="list-tabs">
            <ChoiceButtons parameter="list" value={list} labels={LISTS} />
          </span>
        </div>
        {list === "calls" ? (
          <CallList difference={result.difference} type={type} />
        ) : (
          <Pane class="fill" query={{ ...search, data: search.data ?? result }}>
            {(listed) => <ComparedFunctions listed={listed} scaling={scaling} isOwnOnly={list === "own"} />}
          </Pane>
        )}
      </div>
      <div class="fill">
        <div class="tools">
          <SearchField label="Find a function">
            {search.data && describeMatches(search.data, scaling.scale)}
          </SearchField>
          {search.data?.functionCount === 0 && <EstimateCaveat estimate={search.data.estimate} />}
          <span class="diff-legend quiet hide-medium">
            less <i /> more in B
          </span>
          <span class="grow hide-phone" />
          <div class="seg" role="group" aria-label="How B is scaled">
            <ChoiceButtons
              parameter="norm"
              value={normalization}
              labels={{ ...(hasWork && { work: "Same work" }), ...NORMALIZATIONS }}
            />
          </div>
        </div>
        <GraphPane
          analysis={analysis}
          causes={[result.finding?.causes ?? [], result.difference.hotspot ?? []]
            .flat()
            .map(({ functionName }) => functionName)}
          scale={scaling.scale}
          samplingInterval={scaling.samplingInterval}
          lines={<ComparedLines sides={sides} finding={result.finding} />}
          rootLabel={scaling.rootLabel}
          format={(value) => type.formatLevel((value / result.a.total) * result.a.level)}
        />
      </div>
    </div>
  );
}

function describeMatches({ a, b }: Comparison, scale: number): string {
  if (a.matched + b.matched === 0) return "No matches";
  return `${formatShare(a.matched / a.total)} to ${formatShare((b.matched * scale) / a.total)}`;
}

function EmptySide({ side, result }: { readonly side: Side; readonly result: Comparison }): VNode {
  const { key, name, filters, selection } = side;
  const nowMs = useNow();
  const period = formatRange(selection, nowMs);
  const earliestMs = useEarliestMs();
  if (selection.filter)
    return (
      <EmptyState title={`No stack in ${name} passes the filters`}>
        <EstimateCaveat estimate={result.estimate} />
        <RemoveStackFilters />
      </EmptyState>
    );
  return (
    <EmptyState title={`${name} has no profiles`}>
      <p>
        {filters.length > 0 ? `Nothing matches ${formatFilters(filters)}` : "There is no data to compare"}{" "}
        from {period}.{" "}
        {selection.fromMs < earliestMs && `Profiles go back to ${formatTime(earliestMs, nowMs)}. `}Choose
        another time for {name} above.
      </p>
      {filters.length > 0 && (
        <button class="button" onClick={() => setParams({ [key]: "" })}>
          Remove the filters of {name}
        </button>
      )}
    </EmptyState>
  );
}

interface ComparedLinesProps {
  readonly sides: Sides;
  readonly finding: Finding | undefined;
}

/** Shows the selected function's lines for each side. The URL's `line` refers to side B. */
function ComparedLines({ sides: { a, b }, finding }: ComparedLinesProps): VNode {
  const { get } = useAddress();
  const functionName = get("fn");
  return (
    <div class="compared-lines">
      {[a, b].map(({ key, name, filters, selection }) => (
        <section key={key} class="fill" aria-label={`Lines of ${name}`}>
          <h2 class="cut">
            <b class={key === "a" ? "less" : "more"}>{name}</b> {formatFilters(filters)}
          </h2>
          <Lines
            selection={selection}
            functionName={functionName}
            line={key === "b" ? Number(get("line")) : undefined}
            version={get("version")}
            events={key === "b" && finding ? [{ finding }] : undefined}
            isSecondary={key === "a"}
          />
        </section>
      ))}
    </div>
  );
}
