import type { Verdict } from "../verdicts.ts";

/** A change as a fraction of the old total, with its 95% interval. */
export interface Estimate {
  readonly change: number;
  readonly changeLow: number;
  readonly changeHigh: number;
}

/** The JSON form of `hearth.v1.Finding`, which documents the fields, without the selections. */
export interface Finding extends Estimate {
  readonly verdict: Verdict;
  readonly summary: string;
  readonly loadChange: number;
  readonly causes: readonly FindingCause[];
  readonly relatedName: string;
  readonly smallestVisibleChange: number;
  readonly smallestVisibleChangeInLargest: number;
  readonly isSideBySide: boolean;
  readonly isSampled?: boolean;
}

export interface FindingCause extends Estimate {
  readonly functionName: string;
  readonly callee: string;
  readonly file: string;
  readonly line: number;
}
