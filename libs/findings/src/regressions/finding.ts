import { describeAmount } from "../amounts.ts";
import type { ChangeExplanation, SourceLine } from "../explanation.ts";
import { evaluationOf, inBackticks, type Statement, type Verdict } from "../verdicts.ts";

export type { SourceLine };

/** A change as a fraction of the old total, with its 95% interval. */
export interface ChangeEstimate {
  readonly change: number;
  readonly changeLow: number;
  readonly changeHigh: number;
}

/** The JSON form of `hearth.v1.Finding`, which documents the fields, without the selections. */
export interface Finding extends ChangeEstimate, Statement {
  readonly verdict: Verdict;
  /** It follows from the other fields, so change those through {@link withSummary}. */
  readonly summary: string;
  readonly explanation?: ChangeExplanation;
  readonly loadChange: number;
  readonly causes: readonly FindingCause[];
  readonly relatedName: string;
  readonly smallestVisibleChange: number;
  readonly smallestVisibleChangeInLargest: number;
  readonly isSideBySide: boolean;
  readonly isSampled?: boolean;
  readonly mayBeTraffic?: boolean;
  readonly commitsUrl?: string;
  readonly otherProfileTypeIds?: readonly string[];
  readonly drift?: Drift;
  readonly allocator?: FindingCause;
  readonly acceptance?: Acceptance;
  readonly version?: string;
}

/** The JSON form of `hearth.v1.Acceptance`, which documents the fields. */
export interface Acceptance {
  readonly serviceName: string;
  readonly version: string;
  readonly note: string;
  readonly acceptedBy: string;
  readonly acceptedMs: number;
}

export interface FindingCause extends SourceLine, ChangeEstimate {
  readonly callee: string;
  readonly reachedFrom?: SourceLine;
  readonly library?: Library;
  readonly isCollector?: boolean;
}

/**
 * Drift is cost that builds up over several releases, each too small a change to be reported: five
 * releases that each add 2% add 10% together. A finding about drift compares the latest release,
 * `version`, with an older one, `sinceVersion`. `releaseCount` counts the releases after
 * `sinceVersion`, up to and including `version`.
 */
export interface Drift {
  readonly sinceVersion: string;
  readonly version: string;
  readonly releaseCount: number;
}

export interface Library {
  readonly name: string;
  readonly oldVersion: string;
  readonly newVersion: string;
}

/** Writes a finding's `summary`, the one text that scripts get. Nothing takes it apart again. */
export function withSummary<Told extends Omit<Finding, "summary">>(finding: Told): Told & Finding {
  const { amount, line } = finding.explanation ?? {};
  const sentences = [
    amount && describeAmount(amount),
    line && `See ${inBackticks(line.functionName)}.`,
    evaluationOf(finding),
  ];
  return { ...finding, summary: sentences.filter(Boolean).join(" ") };
}

/** Adds sentences to the end of a finding's `detail`. */
export function withDetail<Told extends Finding>(finding: Told, ...sentences: string[]): Told {
  return withSummary({ ...finding, detail: [finding.detail, ...sentences].filter(Boolean).join(" ") });
}

/** Says in the explanation which profiles a finding is about: those of its side B. */
export function withPlace<Told extends Finding>(finding: Told, labelSelector: string): Told {
  const { explanation } = finding;
  return explanation
    ? { ...finding, explanation: { ...explanation, place: { labelSelector, labels: [] } } }
    : finding;
}

/** Drops the other fields of a statistical test, which must not reach the API. */
export function estimateOf({ change, changeLow, changeHigh }: ChangeEstimate): ChangeEstimate {
  return { change, changeLow, changeHigh };
}

/** Returns a change whose interval has no width, because no statistical test is behind it. */
export function pointEstimate(change: number): ChangeEstimate {
  return { change, changeLow: change, changeHigh: change };
}
