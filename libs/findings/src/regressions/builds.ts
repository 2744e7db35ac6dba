/* What the labels of a side say about how it was built. */
import type { LabeledUsage } from "@hearth/analysis/usage";
import { BUILD_LABELS } from "@hearth/labels/identity";
import { largest } from "@hearth/analysis/statistics";

import type { Sides } from "./cell-table.ts";

/** A field is empty if no label tells it. */
export interface Build {
  readonly runtimeVersion: string;
  readonly repository: string;
  readonly revision: string;
}

/** The selection of a side may hold several builds. One of them must have this share. */
const MIN_BUILD_SHARE = 0.75;

/** @param usages - those of one side, grouped by all of the {@link BUILD_LABELS}. */
export function buildOf(usages: readonly LabeledUsage[]): Build {
  const countOf = (some: readonly LabeledUsage[]): number =>
    some.reduce((total, { profileCount }) => total + profileCount, 0);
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
