import { stringAt } from "@hearth/symbols";
import { buildProfileColumns } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { plainBuildId, withSourceVersion } from "./source-version.ts";

const REPOSITORY = { service_repository: "https://github.com/acme/shop" };

// The builder gives its binary the build ID "ab12", which must survive.
it.each([
  [[{}], "ab12"],
  [
    [{ ...REPOSITORY, service_git_ref: "v1" }],
    '{"repository":"https://github.com/acme/shop","git_ref":"v1","build_id":"ab12"}',
  ],
  [
    [
      { ...REPOSITORY, service_git_ref: "v1" },
      { ...REPOSITORY, service_git_ref: "v2" },
    ],
    '{"repository":"https://github.com/acme/shop","build_id":"ab12"}',
  ],
])("series with the labels %j get the build ID %p", (labelSets, buildId) => {
  const profile = buildProfileColumns(
    labelSets.map((labels, id) => ({ labels, timeMs: 1, id, samples: [["main", 1n]] })),
  );
  const { strings, mappings, locations } = withSourceVersion(withSourceVersion(profile)).symbols;
  expect(stringAt(strings, mappings.buildId[locations.mapping[1]!]!)).toBe(buildId);
});

it.each([
  ["abc", "abc"],
  ['{"git_ref":"v1","build_id":"abc"}', "abc"],
  ['{"git_ref":"v1"}', ""],
])("the binary's own ID in %s is %p", (stored, plain) => {
  expect(plainBuildId(stored)).toBe(plain);
});
