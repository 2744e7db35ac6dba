import type { Comparison, Finding } from "@hearth/findings";
import { formatChange } from "@hearth/wording/numbers";
import type { ProfileType } from "@hearth/wording/profile-types";
import { statementOf, toneOf } from "@hearth/wording/verdicts";
import type { ComponentChildren, VNode } from "preact";

import { linkWith } from "../address/router.ts";
import { CommitsLink, Sentence } from "../changes/finding-text.tsx";
import type { Sides } from "./use-sides.ts";

export interface FindingsProps {
  readonly result: Comparison;
  readonly finding: Finding;
  readonly sides: Sides;
  readonly type: ProfileType;
  /** Notes to show below the verdict. */
  readonly children: ComponentChildren;
}

/** Shows the server's verdict, and what it rests on. */
export function Findings({ result, finding, sides, type, children }: FindingsProps): VNode {
  const { headline, detail } = statementOf(finding);
  const hasSameFilters = sides.a.selection.selector === sides.b.selection.selector;
  const { fromMs, toMs } = sides.a.selection;
  return (
    <section class="findings" aria-label="Verdict" data-tone={toneOf(finding)}>
      <h2>
        <Sentence text={headline} />
      </h2>
      <p>
        <Sentence text={detail} /> {finding.isSideBySide && "A and B ran side by side."}{" "}
        {finding.verdict === "unclear" && (
          <>
            The{" "}
            <a class="link" href={linkWith({ norm: "rate", list: "all" })}>
              totals
            </a>{" "}
            may still help.
          </>
        )}
        <CommitsLink finding={finding} />
      </p>
      {hasSameFilters && result.a.coveredMs < (toMs - fromMs) / 2 && (
        <p class="caveat">There is little data to compare: A has profiles for less than half of its time.</p>
      )}
      {children}
      <details>
        <summary>How is this measured?</summary>
        <p>
          A used {type.formatLevel(result.a.level)} and B {type.formatLevel(result.b.level)},{" "}
          {type.isGauge
            ? "per instance and on average. A leak is a function whose lowest value keeps rising in B, but did not in A. Its growth is measured from the first quarter of an instance’s life to the last."
            : /^(?:mutex|block):/u.test(type.id)
              ? "summed over their instances. Waiting for locks does not grow in step with the load, so only a steep rise counts."
              : `summed over their instances. More load makes all functions cost more, while slower code affects only a few. Hearth estimates the load from the unchanged functions (${formatChange(result.loadChange)} in B), and factors it out. The verdict counts only the functions that clearly changed, so the graph’s total can differ from it.`}
        </p>
      </details>
    </section>
  );
}
