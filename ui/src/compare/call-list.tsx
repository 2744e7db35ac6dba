import type { Difference } from "@hearth/findings";
import { changedCalls } from "@hearth/reports/text/comparison";
import { capitalize } from "@hearth/reports/text/names";
import { formatSigned } from "@hearth/reports/text/numbers";
import type { ProfileType } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";

import { setParams } from "../address/router.ts";
import { CallName, listedFunctionOf } from "../profile/function-names.tsx";
import { useShowsIdle } from "../profile/idle-note.tsx";
import { rowHandlers } from "../profile/virtual-list.tsx";

const MAX_ROWS = 12;

interface CallListProps {
  readonly difference: Difference;
  readonly type: ProfileType;
}

/** Lists the calls whose cost differs between A and B. The last row has the rest of the change. */
export function CallList({ difference, type }: CallListProps): VNode {
  const { rows, rest, restName } = changedCalls(difference, MAX_ROWS, useShowsIdle());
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
          <CallName {...row} />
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
