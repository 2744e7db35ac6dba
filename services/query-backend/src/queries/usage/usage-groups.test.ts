import { expect, it } from "@jest/globals";

import { groupSeries } from "./usage-groups.ts";

function versionsOf(service: string, count: number) {
  return Array.from({ length: count }, (_, version) => ({
    labels: [
      { name: "service_name", value: service },
      { name: "version", value: String(version) },
    ],
  }));
}

it("combines the versions of a service that has too many, and keeps those of other services", () => {
  const groups = groupSeries(
    [...versionsOf("a", 2), ...versionsOf("b", 12_000)],
    ["service_name", "version"],
  );
  expect(Array.from(groups, ([key, members]) => [key, members.length])).toEqual([
    ['{"service_name":"a","version":"0"}', 1],
    ['{"service_name":"a","version":"1"}', 1],
    ['{"service_name":"b"}', 12_000],
  ]);
});

it("puts all series into one group if no labels are given", () => {
  expect([...groupSeries(versionsOf("a", 2), []).keys()]).toEqual(["{}"]);
});
