import type { Comparison } from "@hearth/analysis";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { formatSigned } from "../format/numbers.ts";
import { ChoiceButtons } from "../profile/choice-buttons.tsx";
import { FunctionName } from "../profile/function-names.tsx";
import { VirtualList } from "../profile/virtual-list.tsx";
import { changeClass } from "./findings.tsx";
import type { Scaling } from "./scaling.ts";

/** Lists each function's total on both sides. */
export function ComparedFunctions({
  listed,
  scaling: { scale, format, caption },
}: {
  readonly listed: Comparison;
  readonly scaling: Scaling;
}): VNode {
  const { get } = useAddress();
  const [list, sort] = [get("list", "all"), get("sort", "delta")];
  const rows = useMemo(() => {
    const totals = listed.functions
      .filter(({ owner }) => list !== "own" || owner === "own")
      .map(({ name, owner, totalA, totalB }) => ({
        name,
        owner,
        a: totalA,
        b: totalB * scale,
      }));
    return totals.toSorted((x, y) =>
      sort === "a" || sort === "b" ? y[sort] - x[sort] : Math.abs(y.b - y.a) - Math.abs(x.b - x.a),
    );
  }, [listed, scale, list, sort]);
  return (
    <section class="functions fill" aria-label="Functions">
      <p class="list-caption quiet">{caption}</p>
      <div class="function-row list-head">
        <span class="list-tabs">
          <ChoiceButtons parameter="list" value={list} labels={{ all: "All code", own: "Your code" }} />
        </span>
        <ChoiceButtons parameter="sort" value={sort} labels={{ a: "A", b: "B", delta: "Change" }} />
      </div>
      <VirtualList
        rows={rows}
        omittedCount={listed.functionCount - listed.functions.length}
        rowHeightPx={24}
        functionOf={(row) => row.name}
        onSelect={(row) => setParams({ fn: row.name, focus: "" })}
      >
        {({ a, b, ...row }) => (
          <>
            <FunctionName {...row} />
            <span>{format(a)} </span>
            <span>{format(b)} </span>
            <span class={changeClass((b - a) / listed.a.total)}>{formatSigned(b - a, format)}</span>
          </>
        )}
      </VirtualList>
    </section>
  );
}
