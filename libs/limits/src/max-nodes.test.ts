import { defaultsOf } from "@hearth/config";
import { InvalidArgumentError } from "@hearth/errors";
import { describe, expect, it } from "@jest/globals";

import { limitsSettings } from "./limits-schema.ts";
import { allowedMaxNodes, allowedProfileMaxNodes } from "./max-nodes.ts";

const defaults = defaultsOf(limitsSettings);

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
