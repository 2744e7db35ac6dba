import type { Comparison, Finding, Release } from "@hearth/findings";
import { sidesOfRelease } from "@hearth/reports/text/events";
import { addFilter, equals, formatFilters, hasFilter } from "@hearth/reports/text/filters";
import { formatChange } from "@hearth/reports/text/numbers";
import type { ProfileType } from "@hearth/reports/text/profile-types";
import { formatTime } from "@hearth/reports/text/times";
import { shortVersion, toneOf, verdictLabel } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";

import { linkWith, useAddress } from "../address/router.ts";
import { analysis } from "../api/client.ts";
import { useQuery } from "../api/use-query.ts";
import { ExplanationFields } from "../changes/explanation-fields.tsx";
import { CommitsLink, Sentence } from "../changes/finding-text.tsx";
import type { Changes } from "../changes/use-changes.ts";
import { analysisFields } from "../selection/selection.ts";
import { useNow, useTimeRange } from "../time/use-time-range.ts";
import type { Side, Sides } from "./use-sides.ts";

export interface FindingsProps {
  readonly result: Comparison;
  readonly finding: Finding;
  readonly sides: Sides;
  readonly type: ProfileType;
  readonly changes: Changes | undefined;
}

/** States how A and B differ, and the server's verdict (finding) if they are two versions. */
export function Findings({ changes, ...props }: FindingsProps): VNode {
  const { result, finding, sides } = props;
  const hasSameFilters = sides.a.selection.selector === sides.b.selection.selector;
  const { fromMs, toMs } = sides.a.selection;
  return (
    <section class="findings" aria-label="Verdict">
      {finding.explanation && <ExplanationFields explanation={finding.explanation} />}
      {finding.headline && <Evaluation {...props} />}
      {hasSameFilters && result.a.coveredMs < (toMs - fromMs) / 2 && (
        <p class="caveat">There is little data to compare: A has profiles for less than half of its time.</p>
      )}
      {/* These say why the verdict may differ from the one that other screens show for a release. */}
      {changes && <CheckedRelease sides={sides} changes={changes} />}
      {changes && <MixedReleases sides={sides} changes={changes} />}
    </section>
  );
}

interface NoteProps {
  readonly sides: Sides;
  readonly changes: Changes;
}

function Evaluation({ result, finding, type }: Omit<FindingsProps, "changes">): VNode {
  const { headline, detail } = finding;
  return (
    <div class="evaluation" data-tone={toneOf(finding)}>
      <h2>
        <Sentence text={headline} />
      </h2>
      <p>
        <Sentence text={detail} /> {finding.isSideBySide && "A and B ran side by side."}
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

/** Links to the server's check of a release, if the sides compare that release in another way. */
function CheckedRelease({ sides: { a, b }, changes }: NoteProps): VNode | null {
  const { get } = useAddress();
  const range = useTimeRange();
  const release = changes.releases?.findLast(
    ({ label, previousVersion, version }) =>
      hasFilter(a.filters, equals(label, previousVersion)) && hasFilter(b.filters, equals(label, version)),
  );
  if (!release?.finding?.a) return null;
  const checked = sidesOfRelease(release, range);
  if (Object.entries(checked).every(([name, value]) => get(name) === String(value))) return null;
  return (
    <p class="caveat">
      Hearth checked {shortVersion(release.version)} with other times or filters:{" "}
      <a class="link" href={linkWith(checked)}>
        {verdictLabel(release.finding)}
      </a>
      .
    </p>
  );
}

/** Warns if a release was rolled out during A or B, which then mixes the old and new versions. */
function MixedReleases({ sides: { a, b }, changes }: NoteProps): VNode | null {
  const nowMs = useNow();
  const range = useTimeRange();
  const suspects = [b, a].flatMap((side) => {
    const { filters, selection } = side;
    const release = changes.releases?.findLast(
      ({ label, timeMs }) =>
        timeMs > selection.fromMs && timeMs < selection.toMs && !filters.some((each) => each.name === label),
    );
    return release ? { side, release } : [];
  });
  const { data: mixed, isLoading } = useQuery(["mixed sides", suspects], async (signal) => {
    const results = await Promise.all(
      suspects.map(({ side, release }) => hasBothVersions(side, release, signal)),
    );
    return suspects.filter((_, index) => results[index]);
  });
  if (isLoading) return <div aria-busy="true" />;
  if (!mixed?.[0]) return null;
  const { side, release } = mixed[0];
  const { label, previousVersion, version, timeMs } = release;
  const [older, newer] = [previousVersion, version].map((value) =>
    formatFilters(addFilter(side.filters, equals(label, value))),
  );
  const sides = { ...sidesOfRelease(release, range), ...(side.filters.length > 0 && { a: older, b: newer }) };
  return (
    <p class="caveat">
      {side.name} mixes two releases, because {shortVersion(version)} arrived at {formatTime(timeMs, nowMs)}.
      For the full effect,{" "}
      <a class="link" href={linkWith(sides)}>
        compare {shortVersion(previousVersion)} with {shortVersion(version)}
      </a>
      .
    </p>
  );
}

/**
 * Tells whether a side has profiles of both a release and its predecessor. A side that is filtered
 * to a single pod usually has only one of them.
 */
async function hasBothVersions(
  { filters, selection }: Side,
  release: Release,
  signal: AbortSignal,
): Promise<boolean> {
  if (filters.length === 0) return true;
  const { filter: _, ...request } = analysisFields(selection);
  const { labels } = await analysis("getLabelTotals", request, signal);
  const values = labels.find(({ name }) => name === release.label)?.values.map(({ value }) => value) ?? [];
  return values.includes(release.previousVersion) && values.includes(release.version);
}
