/*
 * A finding is the result of checking a service's code for a regression, and its verdict is the
 * conclusion. This table has every verdict, and all that follows from it. Checks, alerts, the CLI
 * and the UI ask it instead of keeping lists of verdicts. A new verdict needs a row here and a
 * sentence in `regressions/summary.ts`, and does not compile without either.
 */

interface Meaning {
  /** Names the verdict where its summary would not fit. */
  readonly label: string;
  /** How the code has changed. It is `same` if the code is not blamed for a change in cost. */
  readonly code: "worse" | "better" | "same" | "unknown";
  /** Whether some functions cost more or less than before, in proportion to the others. */
  readonly isLocalChange: boolean;
  readonly alert: { readonly name: string; readonly needsRelease: boolean } | null;
}

export const VERDICTS = {
  slower: {
    label: "slower",
    code: "worse",
    isLocalChange: true,
    // Without a release, there is nothing to roll back, and other requests are the likelier cause.
    alert: { name: "SlowerRelease", needsRelease: true },
  },
  leak: {
    label: "leak",
    code: "worse",
    isLocalChange: true,
    alert: { name: "MemoryLeak", needsRelease: false },
  },
  faster: { label: "faster", code: "better", isLocalChange: true, alert: null },
  unchanged: { label: "unchanged", code: "same", isLocalChange: false, alert: null },
  uniform: { label: "changed evenly", code: "same", isLocalChange: false, alert: null },
  changed: { label: "changed", code: "same", isLocalChange: true, alert: null },
  unclear: { label: "cannot tell", code: "unknown", isLocalChange: false, alert: null },
  too_early: { label: "too early", code: "unknown", isLocalChange: false, alert: null },
} as const satisfies Record<string, Meaning>;

export type Verdict = keyof typeof VERDICTS;

/** A finding, or undefined before the first check. The API has verdicts as plain strings. */
type Evaluated = { readonly verdict: string; readonly acceptance?: object | undefined } | undefined;

/** Looks up a finding's verdict. A missing one, or one from a newer server, means "cannot tell". */
export function meaningOf(finding: Evaluated): Meaning {
  const isKnown = finding !== undefined && Object.hasOwn(VERDICTS, finding.verdict);
  return VERDICTS[isKnown ? (finding.verdict as Verdict) : "unclear"];
}

/** Returns whether the code got worse, even if a user has accepted that. */
export function isRegression(finding: Evaluated): boolean {
  return meaningOf(finding).code === "worse";
}

/** Returns whether the code got worse, and nobody has accepted that. */
export function isOpen(finding: Evaluated): boolean {
  return isRegression(finding) && !finding?.acceptance;
}

/** Returns whether the code got better or worse. Only then is it to be named as a cause. */
export function isCodeChange(finding: Evaluated): boolean {
  return isRegression(finding) || meaningOf(finding).code === "better";
}

export function isUndecided(finding: Evaluated): boolean {
  return meaningOf(finding).code === "unknown";
}

/** A statement in two parts, so that the first can be emphasized. Backticks enclose functions. */
export interface Statement {
  readonly headline: string;
  readonly detail: string;
}

/** Returns a finding's verdict in words. The text is empty if the code was not evaluated. */
export function evaluationOf({ headline, detail }: Statement): string {
  return `${headline} ${detail}`.trim();
}

/** Puts a name from a profile into a sentence, between backticks that the name cannot end. */
export function inBackticks(name: string): string {
  return `\`${name.replaceAll("`", "'")}\``;
}

/** Puts a version or the like into a sentence. Only a plain word needs no backticks. */
export function asWord(name: string): string {
  return /^[\w.+:/@-]{1,64}$/u.test(name) ? name : inBackticks(name);
}
