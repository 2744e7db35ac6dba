import type { Finding } from "@hearth/findings";
import { formatFilters } from "@hearth/reports/text/filters";
import type { VNode } from "preact";

import { useAddress } from "../address/router.ts";
import { onDemand } from "../controls/on-demand.tsx";
import type { Sides } from "./use-sides.ts";

const Lines = onDemand(async () => (await import("../lines/lines.tsx")).Lines);

interface ComparedLinesProps {
  readonly sides: Sides;
  readonly finding: Finding | undefined;
}

/** Shows the selected function's lines for each side. The `line` parameter refers to B. */
export function ComparedLines({ sides: { a, b }, finding }: ComparedLinesProps): VNode {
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
