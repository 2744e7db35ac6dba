import {
  MIN_CAUSE_CHANGE,
  rankCauses,
  type Cause,
  type Comparison,
  type Normalization,
} from "@hearth/analysis";
import type { ComponentChildren, VNode } from "preact";

import { linkWith, setParams } from "../address/router.ts";
import { formatChange, formatShare, plural } from "../format/numbers.ts";
import type { ProfileType } from "../format/profile-types.ts";
import { CallName, subjectOf } from "../profile/function-names.tsx";
import { rowHandlers } from "../profile/virtual-list.tsx";
import { describeFactor } from "./scaling.ts";
import type { Sides } from "./use-sides.ts";
import { NOTABLE_CHANGE, verdictOf } from "./verdict.ts";

const MAX_CAUSES = 12;
/**
 * The load is estimated from the functions that did not change. If their share is below this value,
 * the estimate is unreliable and the user sees a warning.
 */
const MIN_UNCHANGED_SHARE = 0.5;

export interface FindingsProps {
  readonly result: Comparison;
  readonly sides: Sides;
  readonly type: ProfileType;
  readonly normalization: Normalization;
  /** Notes to show below the causes. */
  readonly children: ComponentChildren;
}

/** Shows the verdict, and the call pairs that are responsible for it. */
export function Findings({ result, sides, type, normalization, children }: FindingsProps): VNode {
  const scale = result.scales[normalization];
  const causes = rankCauses(result, normalization);
  const hasSameFilters = sides.a.selection.selector === sides.b.selection.selector;
  const [headline, detail] = verdictOf(result, { type, normalization, causes, hasSameFilters });
  const largest = Math.max(NOTABLE_CHANGE, causes.more[0]?.change ?? 0, -(causes.less[0]?.change ?? 0));
  const { fromMs, toMs } = sides.a.selection;
  return (
    <section class="findings" aria-label="Findings" tabIndex={0}>
      <header>
        <h2>{headline}</h2>
        <p>{detail}</p>
        {hasSameFilters && <Factors result={result} type={type} />}
        {hasSameFilters && result.a.coveredMs < (toMs - fromMs) / 2 && (
          <p class="caveat">
            There is little data to compare: A has profiles for less than half of its time.
          </p>
        )}
        {normalization === "work" && result.unchangedShare < MIN_UNCHANGED_SHARE && (
          <p class="caveat">
            Most functions changed, so the amount of work is only a guess. Compare the{" "}
            <a class="link" href={linkWith({ norm: "rate" })}>
              totals
            </a>{" "}
            or the{" "}
            <a class="link" href={linkWith({ norm: "share" })}>
              shares
            </a>{" "}
            instead.
          </p>
        )}
      </header>
      <CauseList title="Takes more" causes={causes.more} scale={scale} largest={largest} />
      <CauseList title="Takes less" causes={causes.less} scale={scale} largest={largest} />
      <footer class="list-note">
        <p>
          {plural(causes.unchangedCount, "call")} changed by less than {formatShare(MIN_CAUSE_CHANGE)} each.
        </p>
        {children}
        {normalization === "work" && (
          <details>
            <summary>What does “the same work” mean?</summary>
            More load makes all functions cost more, while slower code affects only a few. Hearth estimates
            the load from how most functions moved ({formatChange(result.loadChange)} in B), and factors it
            out.
          </details>
        )}
      </footer>
    </section>
  );
}

/** Splits the total change into the change in load and the change in cost. */
function Factors({ result, type }: { readonly result: Comparison; readonly type: ProfileType }): VNode {
  const levels = `${type.formatShortLevel(result.a.level)} to ${type.formatLevel(result.b.level)}`;
  const factors = [
    [`${type.isGauge ? "Per instance" : "In total"} (${levels})`, result.totalChange],
    ["Load", result.loadChange],
    ["For the same work", result.sameWorkChange],
  ] as const;
  return (
    <dl class="factors">
      {factors.map(([label, change]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd class={changeClass(change, NOTABLE_CHANGE)}>{formatChange(change)}</dd>
        </div>
      ))}
    </dl>
  );
}

interface CauseListProps {
  readonly title: string;
  readonly causes: readonly Cause[];
  /** The factor by which side B's values are multiplied to make them comparable with side A's. */
  readonly scale: number;
  /** The change that gets a bar of full width. */
  readonly largest: number;
}

function CauseList({ title, causes, scale, largest }: CauseListProps): VNode | null {
  if (causes.length === 0) return null;
  return (
    <div role="group" aria-label={title}>
      <h3>
        {title} <small class="quiet">in percent of A’s total</small>
      </h3>
      {causes.slice(0, MAX_CAUSES).map((cause) => (
        <button
          key={`${cause.caller} ${cause.callee}`}
          class="cause"
          {...rowHandlers(cause.callee || cause.caller, () => setParams({ fn: subjectOf(cause), focus: "" }))}
        >
          <b class={changeClass(cause.change)}>{formatChange(cause.change)} </b>
          <CallName {...cause} note={describeFactor(cause.a, cause.b * scale)} />
          <i
            class={changeClass(cause.change)}
            style={{ width: `${(100 * Math.abs(cause.change)) / largest}%` }}
          />
        </button>
      ))}
      {causes.length > MAX_CAUSES && (
        <p class="list-note">And {plural(causes.length - MAX_CAUSES, "smaller change")}</p>
      )}
    </div>
  );
}

export function changeClass(change: number, threshold = MIN_CAUSE_CHANGE): string {
  return Math.abs(change) < threshold ? "quiet" : change > 0 ? "more" : "less";
}
