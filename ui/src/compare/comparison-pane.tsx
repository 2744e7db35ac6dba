import type { Comparison, Finding } from "@hearth/findings";
import { formatFilters } from "@hearth/reports/text/filters";
import { profileType } from "@hearth/reports/text/profile-types";
import { formatRange, formatTime } from "@hearth/reports/text/times";
import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import type { Changes } from "../changes/use-changes.ts";
import { onDemand } from "../controls/on-demand.tsx";
import { EmptyState, EstimateCaveat, Pane } from "../controls/pane.tsx";
import { RemoveStackFilters } from "../profile/stack-filter-controls.tsx";
import { useAnalysis } from "../profile/use-analysis.ts";
import { useNow } from "../time/use-time-range.ts";
import { comparisonSource } from "./comparison-source.ts";
import { DifferenceView } from "./difference-view.tsx";
import { useEarliestMs, type Side, type Sides } from "./use-sides.ts";

const Findings = onDemand(async () => (await import("./findings.tsx")).Findings);
const FilterMistakes = onDemand(async () => (await import("../controls/filter-mistakes.tsx")).FilterMistakes);
const Lines = onDemand(async () => (await import("../lines/lines.tsx")).Lines);

export function ComparisonPane({
  sides,
  changes,
}: {
  readonly sides: Sides;
  readonly changes: Changes | undefined;
}): VNode {
  const query = useAnalysis(comparisonSource(sides.a.selection, sides.b.selection));
  // Load the code in parallel with the comparison, to avoid a layout shift.
  useLayoutEffect(Findings.preload, []);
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
        const { result } = analysis;
        if (empty) return <EmptySide side={empty} result={result} />;
        const { finding, difference } = result;
        const type = profileType(visible.current.a.selection.typeId);
        return (
          <>
            <SideMistakes side={visible.current.a} hasProfiles />
            <SideMistakes side={visible.current.b} hasProfiles />
            <DifferenceView
              analysis={analysis}
              causes={[finding?.causes ?? [], difference.hotspot ?? []]
                .flat()
                .map(({ functionName }) => functionName)}
              lines={<ComparedLines sides={visible.current} finding={finding} />}
              // "Same work" factors out the change in load. That needs a verdict on two versions, and
              // does not apply to a gauge such as the heap, which does not follow the load.
              hasWork={!type.isGauge && Boolean(finding?.headline)}
            >
              {finding && (
                <Findings
                  result={result}
                  finding={finding}
                  sides={visible.current}
                  type={type}
                  changes={changes}
                />
              )}
            </DifferenceView>
          </>
        );
      }}
    </Pane>
  );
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
      <SideMistakes side={side} hasProfiles={false} />
      {filters.length > 0 && (
        <button class="button" onClick={() => setParams({ [key]: "" })}>
          Remove the filters of {name}
        </button>
      )}
    </EmptyState>
  );
}

function SideMistakes({
  side,
  hasProfiles,
}: {
  readonly side: Side;
  readonly hasProfiles: boolean;
}): VNode | null {
  const { key, filters, selection } = side;
  const service = useAddress().get("service");
  if (filters.length === 0) return null;
  return (
    <div>
      <FilterMistakes
        service={service}
        filters={filters}
        range={selection}
        param={key}
        hasProfiles={hasProfiles}
      />
    </div>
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
