import { defaultsOf } from "@hearth/config";
import { InvalidArgumentError } from "@hearth/errors";
import { describe, expect, it } from "@jest/globals";

import {
  allowedMaxNodes,
  allowedProfileMaxNodes,
  combineQueryLimits,
  type QueryLimits,
} from "./effective-query-limits.ts";
import { limitsSettings } from "./limits-schema.ts";

const defaults: QueryLimits = defaultsOf(limitsSettings);

describe("combineQueryLimits", () => {
  it.each([
    { limit: "maxQueryLookbackMs", values: [5, 3], want: 3 },
    { limit: "maxQueryLookbackMs", values: [0, 3], want: 3 },
    { limit: "maxQueryLookbackMs", values: [0, 0], want: 0 },
    { limit: "maxQueryLengthMs", values: [7, 0, 4], want: 4 },
    { limit: "maxFlamegraphNodesDefault", values: [0, 9], want: 9 },
    { limit: "maxFlamegraphNodesMax", values: [8, 9], want: 8 },
    { limit: "maxFlamegraphNodesOnSelectMergeProfile", values: [false, true], want: true },
    { limit: "maxAsyncQueryConcurrency", values: [5, 0], want: 0 },
    { limit: "includeStrippedProfiles", values: [true, false], want: false },
    { limit: "includeStrippedProfiles", values: [true, true], want: true },
    { limit: "symbolizerEnabled", values: [true, false], want: false },
    { limit: "symbolizerMaxUnresolvedLocations", values: [5, 9], want: 9 },
    { limit: "symbolizerMaxUnresolvedLocations", values: [5, 0], want: 0 },
  ] as const)("$limit of $values is $want", ({ limit, values, want }) => {
    const tenants = values.map((value): QueryLimits => ({ ...defaults, [limit]: value }));
    expect(combineQueryLimits(tenants)[limit]).toBe(want);
  });

  it("returns the limits of a single tenant unchanged", () => {
    expect(defaults).toMatchObject({ ...combineQueryLimits([defaults]) });
  });

  it("requires at least one tenant", () => {
    expect(() => combineQueryLimits([])).toThrow("at least one tenant");
  });
});

describe("allowedMaxNodes", () => {
  it.each([
    { name: "a missing value means the default", requested: undefined, limits: {}, want: 8192 },
    { name: "0 means the default", requested: 0n, limits: {}, want: 8192 },
    { name: "the maximum is allowed", requested: 1_048_576n, limits: {}, want: 1_048_576 },
    {
      name: "without a limit, any number is allowed",
      requested: 9_000_000n,
      limits: { maxFlamegraphNodesMax: 0 },
      want: 9_000_000,
    },
    {
      name: "without a limit, a negative number means all nodes",
      requested: -1n,
      limits: { maxFlamegraphNodesMax: 0 },
      want: 0,
    },
  ])("$name", ({ requested, limits, want }) => {
    expect(allowedMaxNodes(requested, { ...defaults, ...limits })).toBe(want);
  });

  it.each([
    { requested: 1_048_577n, want: "max flamegraph nodes limit 1048577 is greater than allowed 1048576" },
    {
      requested: 2n ** 63n - 1n,
      want: "max flamegraph nodes limit 9223372036854775807 is greater than allowed 1048576",
    },
    { requested: -1n, want: "max flamegraph nodes limit must be set (max allowed 1048576)" },
  ])("rejects $requested", ({ requested, want }) => {
    expect(() => allowedMaxNodes(requested, defaults)).toThrow(want);
  });

  it("does not limit pprof profiles, unless configured for the tenant", () => {
    expect(allowedProfileMaxNodes(undefined, defaults)).toBe(0);
    expect(allowedProfileMaxNodes(5_000_000n, defaults)).toBe(5_000_000);
    const limited = { ...defaults, maxFlamegraphNodesOnSelectMergeProfile: true };
    expect(allowedProfileMaxNodes(undefined, limited)).toBe(8192);
    expect(() => allowedProfileMaxNodes(5_000_000n, limited)).toThrow(InvalidArgumentError);
  });
});
