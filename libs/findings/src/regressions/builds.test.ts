import type { LabeledUsage } from "@hearth/analysis/usage";
import { expect, it } from "@jest/globals";

import { buildOf, commitsUrlOf } from "./builds.ts";

const GITHUB = "https://github.com/acme/shop";

function urlOf(repository: string, revision = "def", oldRepository = repository): string | undefined {
  return commitsUrlOf({
    a: { runtimeVersion: "", repository: oldRepository, revision: "abc" },
    b: { runtimeVersion: "", repository, revision },
  });
}

it.each([
  [GITHUB, `${GITHUB}/compare/abc...def`],
  ["github.com/acme/shop", `${GITHUB}/compare/abc...def`],
  ["git@github.com:acme/shop.git", `${GITHUB}/compare/abc...def`],
  ["https://ci:secret@github.com/acme/shop.git", `${GITHUB}/compare/abc...def`],
  ["ssh://git@gitlab.example.com:2222/a/b/c", "https://gitlab.example.com/a/b/c/-/compare/abc...def"],
  ["https://git.example.com:8443/acme/shop/", "https://git.example.com:8443/acme/shop/compare/abc...def"],
  ["https://bitbucket.org/acme/shop", "https://bitbucket.org/acme/shop/branches/compare/def%0Dabc"],
  ["javascript:alert(1)", undefined],
  ["/home/me/shop", undefined],
  ["", undefined],
])("the commits of %j are at %s", (repository, want) => {
  expect(urlOf(repository)).toBe(want);
});

it.each([
  { name: "the same revision", revision: "abc" },
  { name: "no revision", revision: "" },
  { name: "a revision that leaves the page", revision: "x/../../settings" },
  { name: "another repository", revision: "def", oldRepository: `${GITHUB}-old` },
])("there is no link for $name", ({ revision, oldRepository }) => {
  expect(urlOf(GITHUB, revision, oldRepository)).toBeUndefined();
});

it.each([
  { counts: [9, 1], want: "v0" },
  { counts: [5, 5], want: "" },
  { counts: [], want: "" },
])("profiles of revisions in the numbers $counts are of the revision $want", ({ counts, want }) => {
  const usages = counts.map((profileCount, i) => ({ labels: { service_git_ref: `v${i}` }, profileCount }));
  expect(buildOf(usages as unknown as LabeledUsage[]).revision).toBe(want);
});
