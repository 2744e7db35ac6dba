import { describe, expect, it } from "@jest/globals";

import { findRelease } from "./comparison.ts";

describe("findRelease", () => {
  const releases = ["1.1", "1.1.0", "1.2.0", "1.2.1", "2.0.0", "1.2.1"].map((version, timeMs) => ({
    label: "version",
    version,
    previousVersion: "",
    timeMs,
  }));

  it.each([
    ["the latest one by default", undefined, 5],
    ["an exact version, although others start with it", "1.1", 0],
    ["the latest rollout of a version", "1.2.1", 5],
    ["the only version with that start", "2", 4],
    ["nothing for an unknown version", "3", undefined],
  ])("finds %s", (_, version, timeMs) => {
    expect(findRelease(releases, version)?.timeMs).toBe(timeMs);
  });

  it("rejects an ambiguous start", () => {
    expect(() => findRelease(releases, "1.2")).toThrow('several releases start with "1.2": "1.2.0", "1.2.1"');
  });
});
