import type { Comparison, Finding } from "@hearth/findings";
import { isCodeChange, evaluationOf } from "@hearth/findings/verdicts";
import { formatChange } from "@hearth/reports/text/numbers";
import type { ProfileType } from "@hearth/reports/text/profile-types";
import { splitStatement, statementOf, toneOf } from "@hearth/reports/text/verdicts";
import type { ComponentChildren, VNode } from "preact";

import { CommitsLink, Sentence, SourceLink } from "../changes/finding-text.tsx";
import type { Sides } from "./use-sides.ts";

export interface FindingsProps {
  readonly result: Comparison;
  readonly finding: Finding;
  readonly sides: Sides;
  readonly type: ProfileType;
  /** Notes to show below the verdict. */
  readonly children: ComponentChildren;
}

/** States how A and B differ, and the server's verdict (finding) if they are two versions. */
export function Findings({ children, ...props }: FindingsProps): VNode {
  const { result, finding, sides } = props;
  const { headline, detail } = splitStatement(finding.facts ?? "");
  const { hotspot } = result.difference;
  const hasSameFilters = sides.a.selection.selector === sides.b.selection.selector;
  const { fromMs, toMs } = sides.a.selection;
  return (
    <section class="findings" aria-label="Verdict">
      <h2>{headline}</h2>
      <p>
        {/* For changed code, `Evaluation` has a better link, which allows for moved lines. */}
        <Sentence text={detail} /> {hotspot && !isCodeChange(finding) && <SourceLink place={hotspot} />}
      </p>
      {evaluationOf(finding) && <Evaluation {...props} />}
      {hasSameFilters && result.a.coveredMs < (toMs - fromMs) / 2 && (
        <p class="caveat">There is little data to compare: A has profiles for less than half of its time.</p>
      )}
      {children}
    </section>
  );
}

function Evaluation({ result, finding, type }: Omit<FindingsProps, "children">): VNode {
  const { headline, detail } = statementOf(finding);
  const cause = isCodeChange(finding) && finding.causes[0];
  return (
    <div class="evaluation" data-tone={toneOf(finding)}>
      <h3>
        <Sentence text={headline} />
      </h3>
      <p>
        <Sentence text={detail} /> {finding.isSideBySide && "A and B ran side by side."}{" "}
        {cause && <SourceLink place={cause} />}
        <CommitsLink finding={finding} />
      </p>
      <details>
        <summary>How is this measured?</summary>
        <p>
          {type.isGauge
            ? "A leak is a function whose lowest value keeps rising in B, but did not in A."
            : /^(?:mutex|block):/u.test(type.id)
              ? "Waiting for locks does not grow in step with the load, so only a steep rise counts."
              : `More load makes all functions cost more, while slower code affects only a few. Hearth estimates the load from the unchanged functions (${formatChange(result.loadChange)} in B), and factors it out. The verdict counts only the functions that clearly changed, so the graph’s total can differ from it.`}
        </p>
      </details>
    </div>
  );
}
