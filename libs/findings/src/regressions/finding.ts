import type { Verdict } from "../verdicts.ts";

/** A change as a fraction of the old total, with its 95% interval. */
export interface ChangeEstimate {
  readonly change: number;
  readonly changeLow: number;
  readonly changeHigh: number;
}

/** The JSON form of `hearth.v1.Finding`, which documents the fields, without the selections. */
export interface Finding extends ChangeEstimate {
  readonly verdict: Verdict;
  readonly summary: string;
  /** Sentences that state the measured amounts. `withFacts` puts them before `summary`. */
  readonly facts?: string;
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

export interface SourceLine {
  readonly functionName: string;
  readonly file: string;
  readonly line: number;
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

/** Drops the other fields of a statistical test, which must not reach the API. */
export function estimateOf({ change, changeLow, changeHigh }: ChangeEstimate): ChangeEstimate {
  return { change, changeLow, changeHigh };
}

/** Returns a change whose interval has no width, because no statistical test is behind it. */
export function pointEstimate(change: number): ChangeEstimate {
  return { change, changeLow: change, changeHigh: change };
}
