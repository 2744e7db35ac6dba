/*
 * Peaks, comparisons and findings are all explained by the same four fields: how much, where, the
 * call path, and the line. They are data, which `@hearth/reports` puts into words.
 */
import type { Amount } from "./amounts.ts";

/** The JSON form of `hearth.v1.ChangeExplanation`, which documents the fields. */
export interface ChangeExplanation {
  readonly amount: Amount;
  readonly place?: { readonly labelSelector: string; readonly labels: readonly LabelChange[] };
  readonly callPath?: CallPath;
  readonly line?: SourceLine;
}

/** The JSON form of `hearth.v1.LabelChange`, which documents the fields. */
export interface LabelChange {
  readonly name: string;
  readonly values: readonly string[];
  readonly change: number;
  readonly isSampleLabel: boolean;
  readonly isNew: boolean;
}

export interface CallPath {
  readonly frames: readonly string[];
  readonly change?: number;
  readonly isEven: boolean;
}

export interface SourceLine {
  readonly functionName: string;
  readonly file: string;
  readonly line: number;
}
