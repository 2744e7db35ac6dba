import type { ProfileAnalysis } from "@hearth/analysis";
import { formatShare } from "@hearth/reports/text/numbers";

/**
 * Returns the share of the stacks that contain the user's own code. A large program has more
 * `calls` (pairs of a stack's last own function and its callee) than a result lists, and then only
 * a lower bound may be known.
 */
export function ownShareOf({
  calls,
  total,
  selfByOwner,
}: Pick<ProfileAnalysis, "calls" | "total" | "selfByOwner">): { least: number; text: string } {
  const sumOf = (isOwn: boolean): number =>
    calls.reduce((sum, { caller, value }) => sum + (Boolean(caller) === isOwn ? value : 0), 0);
  const least = Math.max(sumOf(true), selfByOwner.own) / total;
  const text = formatShare(least);
  return { least, text: text === formatShare((total - sumOf(false)) / total) ? text : `at least ${text}` };
}
