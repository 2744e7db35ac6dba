import type { Acceptance, Finding, FindingCause } from "@hearth/findings";
import { isCodeChange, meaningOf } from "@hearth/findings/verdicts";

import { formatEstimate } from "./numbers.ts";

/** Decides the color of a change. In the UI, it is a CSS class. */
export type Tone = "more" | "less" | "quiet";

const TONES = { worse: "more", better: "less", same: "quiet", unknown: "quiet" } as const;

/** Only verdicts about the code have a color. A change in traffic or an accepted one is gray. */
export function toneOf(finding: Finding | undefined): Tone {
  return finding?.acceptance ? "quiet" : TONES[meaningOf(finding).code];
}

/** Returns a verdict in a few words, such as "slower, +28%", where the summary would not fit. */
export function verdictLabel(finding: Finding | undefined): string {
  if (!finding) return "not checked yet";
  const { label } = meaningOf(finding);
  if (!isCodeChange(finding)) return label;
  return `${finding.acceptance ? "accepted" : label}, ${formatEstimate(finding.change)}`;
}

/**
 * Says who accepted a finding and why, or returns "" if nobody has. The note is a user's text, so
 * backticks in it don't enclose functions.
 */
export function describeAcceptance(
  accepted: { readonly acceptance?: Pick<Acceptance, "acceptedBy" | "note"> | undefined } | undefined,
): string {
  if (!accepted?.acceptance) return "";
  const { acceptedBy, note } = accepted.acceptance;
  return `Accepted${acceptedBy && ` by ${acceptedBy}`}: ${note}`;
}

/** Returns where a cause is, such as "sku.go:42", or "" if the profiles don't say. */
export function locationOf({ file, line }: Pick<FindingCause, "file" | "line">): string {
  const name = file.replace(/^.*[/\\]/su, "");
  if (line === 0) return name;
  return name ? `${name}:${line}` : `line ${line}`;
}

/** Returns whether a name is from the Node.js SDK, which reports only a function's first line. */
export function reportsOnlyFirstLine(functionName: string): boolean {
  return /^node:|\.[cm]?[jt]sx?:/u.test(functionName);
}

/** Abbreviates the Git commit hashes in a version or a sentence. */
export function shortVersion(text: string): string {
  return text.replaceAll(/\b([\da-f]{7})[\da-f]{33}\b/gu, "$1");
}

/** Returns a library's change of version, such as "casbin 2.99.0 → 2.100.0", or else "". */
export function upgradeOf({ library }: FindingCause): string {
  if (!library?.oldVersion || !library.newVersion || library.oldVersion === library.newVersion) return "";
  return `${library.name.replace(/^[^@].*\//su, "")} ${library.oldVersion} → ${library.newVersion}`;
}
