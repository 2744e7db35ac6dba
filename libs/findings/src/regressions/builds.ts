/* What labels say about the builds on the two sides of a comparison. A is the older side. */
import type { LabeledUsage } from "@hearth/analysis/usage";
import { BUILD_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import { largest, sum } from "@hearth/analysis/statistics";

import { mapSides, type Sides } from "./row-table.ts";

/** A field is empty if no label tells it. */
export interface Build {
  readonly runtimeVersion: string;
  readonly repository: string;
  readonly revision: string;
}

/**
 * The selection of a side may hold several builds. We name one only if it has this share of the
 * side's profiles.
 */
const MIN_BUILD_SHARE = 0.75;
/** The sides differ in their versions if this share of the profiles has changed its version. */
const MIN_REPLACED_SHARE = 1 / 3;

/**
 * Returns the label values that three quarters of the profiles share. Other fields are empty.
 *
 * @param usages - those of one side, grouped by all of the {@link BUILD_LABELS}.
 */
export function buildOf(usages: readonly LabeledUsage[]): Build {
  const valueOf = (names: readonly string[]): string => {
    const byValue = Map.groupBy(
      usages,
      ({ labels }) => names.map((name) => labels[name]).find(Boolean) ?? "",
    );
    const [value = "", own = []] = largest(byValue, ([, some]) => countOf(some)) ?? [];
    return countOf(own) >= MIN_BUILD_SHARE * countOf(usages) ? value : "";
  };
  return {
    runtimeVersion: valueOf(BUILD_LABELS.runtimeVersion),
    repository: valueOf(BUILD_LABELS.repository),
    revision: valueOf(BUILD_LABELS.revision),
  };
}

/**
 * Returns the version that sets B apart from A, however the sides were selected. It is undefined if
 * both run about the same versions, and empty if they differ, but B has no single one.
 *
 * @param sides - grouped by all of the {@link VERSION_LABELS} and {@link BUILD_LABELS}.
 */
export function newVersionOf(sides: Sides<readonly LabeledUsage[]>): string | undefined {
  const counts = mapSides(sides, countOf);
  for (const name of [...VERSION_LABELS, ...BUILD_LABELS.revision]) {
    const byValue = mapSides(sides, (usages) => Map.groupBy(usages, ({ labels }) => labels[name] ?? ""));
    const shares = Array.from(byValue.b.keys(), (value) => ({
      value,
      ...mapSides(byValue, (own, key) => countOf(own.get(value) ?? []) / counts[key]),
    }));
    if (sum(shares.map(({ a, b }) => Math.max(0, b - a))) >= MIN_REPLACED_SHARE)
      return shares.find(({ b }) => b >= MIN_BUILD_SHARE)?.value ?? "";
  }
  return undefined;
}

/** Returns the versions of the runtime, if both are known and differ. */
export function runtimeChangeOf(builds: Sides<Build> | undefined): Sides<string> | undefined {
  const [a, b] = [builds?.a.runtimeVersion, builds?.b.runtimeVersion];
  return a && b && a !== b ? { a, b } : undefined;
}

/** Returns the web page that lists the commits from A to B, if both are of one repository. */
export function commitsUrlOf(builds: Sides<Build> | undefined): string | undefined {
  if (!builds) return undefined;
  const [a, b] = [builds.a.revision, builds.b.revision];
  const page = pageOf(builds.b.repository);
  const isRevision = (text: string): boolean => /^\w[\w.+/-]{0,199}$/u.test(text) && !text.includes("..");
  if (!page || page !== pageOf(builds.a.repository) || a === b || !isRevision(a) || !isRevision(b))
    return undefined;
  if (page.startsWith("https://bitbucket.org/")) return `${page}/branches/compare/${b}%0D${a}`;
  return `${page}${/^https:\/\/[^/]*gitlab/u.test(page) ? "/-" : ""}/compare/${a}...${b}`;
}

/** Turns a repository's address, also one for SSH or with credentials, into that of its page. */
function pageOf(repository: string): string | undefined {
  const address =
    /^(?:[a-z+]{3,9}:\/\/)?(?:[^@/]{1,200}@)?([\w.-]{1,200})(?::\d{1,5}(?=\/))?[:/]([\w./-]{1,300})$/u;
  const [, host, path] = address.exec(repository) ?? [];
  if (!host?.includes(".") || path === undefined || path.includes("..")) return undefined;
  const port = /^https:\/\/[^/]*(:\d+)\//u.exec(repository)?.[1] ?? "";
  return `https://${host}${port}/${path.replace(/(?:\.git)?\/?$/u, "")}`;
}

function countOf(usages: readonly LabeledUsage[]): number {
  return sum(usages.map(({ profileCount }) => profileCount));
}
