import type { Comparison } from "@hearth/findings";
import { changedCalls, type ChangedCall } from "@hearth/wording/changed-calls";
import { formatEstimate } from "@hearth/wording/numbers";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { setParams } from "../address/router.ts";
import { CallName, subjectOf } from "../profile/function-names.tsx";
import { rowHandlers } from "../profile/virtual-list.tsx";

/** With this many rows in each list, both lists fit on a small laptop's screen. */
const FOLDED_ROWS = 3;

export function CallLists({ result }: { readonly result: Comparison }): VNode {
  const rows = changedCalls(result);
  if (result.finding?.verdict === "leak")
    return (
      <div class="call-lists">
        <CallList title="Keeps growing" rows={rows} />
        <p class="list-note">Relative to A’s total.</p>
      </div>
    );
  return (
    <div class="call-lists">
      <CallList title="Takes more" rows={rows.filter(({ change }) => change > 0)} />
      <CallList title="Takes less" rows={rows.filter(({ change }) => change < 0)} />
      <p class="list-note">
        Each row is one part of the change, relative to A’s total, with its likely range. Gray rows may be
        noise. The headline counts only clear changes, so the graph’s total can differ from it.
      </p>
    </div>
  );
}

function CallList({ title, rows }: { readonly title: string; readonly rows: readonly ChangedCall[] }): VNode {
  const [isExpanded, setExpanded] = useState(false);
  return (
    <div class="call-list" role="group" aria-label={title}>
      <header>
        <h3>{title}</h3>
        {rows.length === 0 && <small class="quiet">nothing</small>}
        {rows.length > FOLDED_ROWS && (
          <button class="link quiet" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
            {isExpanded ? "Show fewer" : `Show all ${rows.length}`}
          </button>
        )}
      </header>
      <div>
        {rows.slice(0, isExpanded ? undefined : FOLDED_ROWS).map((row) => (
          <CallRow key={`${row.caller} ${row.callee}`} row={row} />
        ))}
      </div>
    </div>
  );
}

/** Names the unit only once, if both ends have the same. */
function formatInterval({ changeLow, changeHigh }: ChangedCall): string {
  const [low, high] = [formatEstimate(changeLow), formatEstimate(changeHigh)];
  return `${low.at(-1) === high.at(-1) ? low.slice(0, -1) : low} to ${high}`;
}

function CallRow({ row }: { readonly row: ChangedCall }): VNode {
  const { caller, callee, change, changeLow, changeHigh, isSignificant, line } = row;
  return (
    <button
      class={isSignificant ? "cause" : "cause noise"}
      {...rowHandlers(callee || caller, () =>
        setParams({ fn: subjectOf(row), focus: "", line: line || "", ...(line > 0 && { tab: "lines" }) }),
      )}
    >
      <span>
        <b class={change > 0 ? "more" : "less"}>{formatEstimate(change)} </b>
        {changeLow < changeHigh && <small class="quiet">{formatInterval(row)} </small>}
      </span>
      <CallName {...row} />
      {row.location && <small class="link cut">{row.location}</small>}
      {!isSignificant && <span class="sr">may be noise</span>}
    </button>
  );
}
