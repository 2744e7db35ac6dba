import { isSamplingNoise } from "@hearth/analysis/estimate";
import type { Comparison } from "@hearth/findings";
import { formatSigned } from "@hearth/wording/numbers";
import type { Scaling } from "@hearth/wording/scaling";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { ChoiceButtons } from "../profile/choice-buttons.tsx";
import { FunctionName } from "../profile/function-names.tsx";
import { VirtualList } from "../profile/virtual-list.tsx";

interface ComparedFunctionsProps {
  readonly listed: Comparison;
  readonly scaling: Scaling;
  readonly isOwnOnly: boolean;
}

/** Lists each function's total on both sides. Only changes for the same work have an interval. */
export function ComparedFunctions({ listed, scaling, isOwnOnly }: ComparedFunctionsProps): VNode {
  const { scale, quantum, format, caption, isSameWork } = scaling;
  const sort = useAddress().get("sort", "delta");
  const rows = useMemo(() => {
    const totals = listed.functions
      .filter(({ owner }) => !isOwnOnly || owner === "own")
      .map((row) => {
        const [a, b] = [row.totalA, row.totalB * scale];
        return { ...row, a, b, delta: isSameWork ? row.sameWorkChange * listed.a.total : b - a };
      });
    return totals.toSorted((x, y) =>
      sort === "a" || sort === "b" ? y[sort] - x[sort] : Math.abs(y.delta) - Math.abs(x.delta),
    );
  }, [listed, scale, isSameWork, isOwnOnly, sort]);
  const formatBound = (change: number): string => formatSigned(change * listed.a.total, format);
  return (
    <section class="functions fill" aria-label="Functions">
      <div class="function-row list-head">
        <span>Total, including calls</span>
        <ChoiceButtons parameter="sort" value={sort} labels={{ a: "A", b: "B", delta: "Change" }} />
      </div>
      <p class="list-caption quiet">{caption}</p>
      <VirtualList
        rows={rows}
        omittedCount={listed.functionCount - listed.functions.length}
        rowHeightPx={isSameWork ? 40 : 24}
        functionOf={(row) => row.name}
        onSelect={(row) => setParams({ fn: row.name, focus: "", line: "" })}
      >
        {(row) => {
          const isNoise = isSameWork ? !row.isSignificant : isSamplingNoise(row.a, row.b, quantum);
          return (
            <>
              <span class={isNoise ? "call-name noise" : "call-name"}>
                <FunctionName name={row.name} origin={row.owner} />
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
