import { isSamplingNoise } from "@hearth/analysis/estimate";
import type { Comparison, Difference } from "@hearth/findings";
import { changedCalls, type Scaling } from "@hearth/reports/text/comparison";
import { hideIdleRows } from "@hearth/reports/text/idle";
import { capitalize } from "@hearth/reports/text/names";
import { formatSigned } from "@hearth/reports/text/numbers";
import type { ProfileType } from "@hearth/reports/text/profile-types";
import { shortNamesFor } from "@hearth/reports/text/short-names";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import {
  CallName,
  FunctionName,
  listedFunctionOf,
  rowHandlers,
  shortNamesOfCalls,
  VirtualList,
} from "../profile/function-rows.tsx";
import { ChoiceButtons, IdleNote, useShowsIdle } from "../profile/list-controls.tsx";

const MAX_ROWS = 12;

interface ComparedFunctionsProps {
  readonly listed: Comparison;
  readonly scaling: Scaling;
  readonly isOwnOnly: boolean;
}

/**
 * Lists each function's total on both sides. Only changes "for the same work", from which the
 * change in load is factored out, have a confidence interval.
 */
export function ComparedFunctions({ listed, scaling, isOwnOnly }: ComparedFunctionsProps): VNode {
  const { scale, samplingInterval, format, unit, caption, isSameWork } = scaling;
  const { get } = useAddress();
  const sort = get("sort", "delta");
  const busy = useMemo(() => {
    // The total of a loop that waits for work includes the work that it runs. Its entry in `calls`
    // without a caller has only the idle time.
    const outside = new Map(
      listed.calls.filter(({ caller }) => !caller).map(({ callee, a, b }) => [callee, a + b * scale]),
    );
    return hideIdleRows(listed.functions, listed.a.total + listed.b.total * scale, ({ name }) => ({
      name,
      value: outside.get(name) ?? 0,
    }));
  }, [listed, scale]);
  const functions = useShowsIdle() || get("find") ? listed.functions : busy.rows;
  const rows = useMemo(() => {
    const totals = functions
      .filter(({ owner }) => !isOwnOnly || owner === "own")
      .map((row) => {
        const [a, b] = [row.totalA, row.totalB * scale];
        return { ...row, a, b, delta: isSameWork ? row.sameWorkChange * listed.a.total : b - a };
      });
    return totals.toSorted((x, y) =>
      sort === "a" || sort === "b" ? y[sort] - x[sort] : Math.abs(y.delta) - Math.abs(x.delta),
    );
  }, [listed, functions, scale, isSameWork, isOwnOnly, sort]);
  const shorten = useMemo(() => shortNamesFor(functions.map(({ name }) => name)), [functions]);
  const formatBound = (change: number): string => formatSigned(change * listed.a.total, format);
  return (
    <section class="functions fill" aria-label="Functions">
      <div class="function-row list-head">
        <span title={caption}>{capitalize(unit || "total")}, including calls</span>
        <ChoiceButtons parameter="sort" value={sort} labels={{ a: "A", b: "B", delta: "Change" }} />
      </div>
      {busy.note && !isOwnOnly && !get("find") && <IdleNote note={busy.note} />}
      <VirtualList
        rows={rows}
        omittedCount={listed.functionCount - listed.functions.length}
        rowHeightPx={isSameWork ? 40 : 24}
        functionOf={(row) => row.name}
        onSelect={(row) => setParams({ fn: row.name, focus: "", line: "" })}
      >
        {(row) => {
          const isNoise = isSameWork ? !row.isSignificant : isSamplingNoise(row.a, row.b, samplingInterval);
          return (
            <>
              <span class={isNoise ? "call-name noise" : "call-name"}>
                <FunctionName name={row.name} origin={row.owner} shorten={shorten} />
                {isSameWork && (
                  <small class="interval quiet">
                    likely {formatBound(row.sameWorkChangeLow)} to {formatBound(row.sameWorkChangeHigh)}{" "}
                  </small>
                )}
              </span>
              <span class={isNoise ? "quiet" : undefined}>{format(row.a)} </span>
              <span class={isNoise ? "quiet" : undefined}>{format(row.b)} </span>
              <span class={isNoise || row.delta === 0 ? "quiet" : row.delta > 0 ? "more" : "less"}>
                {isNoise && !isSameWork ? "≈" : formatSigned(row.delta, format)}
              </span>
            </>
          );
        }}
      </VirtualList>
    </section>
  );
}

interface CallListProps {
  readonly difference: Difference;
  readonly type: ProfileType;
}

/** Lists the calls whose cost differs between A and B. The last row has the rest of the change. */
export function CallList({ difference, type }: CallListProps): VNode {
  const { rows, rest, restName } = changedCalls(difference, MAX_ROWS, useShowsIdle());
  const shorten = shortNamesOfCalls(rows);
  return (
    <div class="call-list" role="group" aria-label="Parts of the difference">
      {rows.map((row) => (
        <button
          key={`${row.caller} ${row.callee}`}
          class="cause"
          {...rowHandlers(row.callee || row.caller, () =>
            setParams({ fn: listedFunctionOf(row), focus: "", line: "", tab: "lines" }),
          )}
        >
          <Amounts {...row} type={type} />
          <CallName {...row} shorten={shorten} />
        </button>
      ))}
      <p class="cause">
        <Amounts {...rest} type={type} />
        <span class="quiet">{capitalize(restName)}</span>
      </p>
    </div>
  );
}

function Amounts({ a, b, type }: Record<"a" | "b", number> & { readonly type: ProfileType }): VNode {
  return (
    <span>
      <b class={b > a ? "more" : "less"}>{formatSigned(b - a, type.formatLevel)} </b>
      <small class="quiet">
        {type.formatShortLevel(a)} to {type.formatShortLevel(b)}{" "}
      </small>
    </span>
  );
}
