import { describe, expect, it } from "@jest/globals";

import { describeCluster } from "./status.ts";
import type { Cluster } from "./text/health.ts";

const textOf = (cluster: Cluster): string => JSON.stringify(describeCluster(cluster));

describe("describeCluster", () => {
  it("blames the metastore before those that need it, and gives each reason once", () => {
    const state = "PROCESS_STATE_NOT_READY";
    const text = textOf({
      processes: [
        { name: "writer", components: ["segment-writer"], state, problem: "no metastore" },
        { name: "node-0", components: ["metastore"], state, problem: "no leader" },
        { name: "node-1", components: ["metastore"], state, problem: "no leader" },
      ],
    });
    expect(text).toContain("node-0 is not ready.");
    expect(text.match(/no leader|the same problem as node-0/gu)).toEqual([
      "no leader",
      "the same problem as node-0",
    ]);
  });

  it.each([
    { others: "PROCESS_STATE_UNREACHABLE", want: "has lost its majority: 1 of 3 nodes running" },
    { others: "PROCESS_STATE_NOT_READY", want: "has no leader, and may have lost its majority" },
  ] as const)("says that the metastore $want, and counts no blocks", ({ others, want }) => {
    const components = ["metastore"];
    const text = textOf({
      processes: [
        { name: "node-0", components, state: others },
        { name: "node-1", components, state: others },
        {
          name: "node-2",
          components,
          state: "PROCESS_STATE_NOT_READY",
          problem: "the metastore has no leader",
        },
      ],
    });
    expect(text).toContain(want);
    expect(text).toContain("Blocks: unknown");
  });

  it("names the senders whose pushes are rejected", () => {
    const sender = { reason: "no_credentials", address: "10.0.0.7", count: "3", lastTimeMs: "1000" };
    expect(textOf({ rejected: { nowMs: "6000", senders: [sender] } })).toMatch(
      /5.s ago.*10\.0\.0\.7.*No token/u,
    );
  });
});

it.each([
  { current: { diskFreeBytes: 2 ** 30 }, want: /cannot tell yet.*GB free\."/u },
  { current: { dailyGrowthBytes: 2 ** 20 }, want: /MB per day, before retention\."/u },
  { current: { dailyGrowthBytes: 1, diskFreeBytes: 9 }, want: /retention keeps it from getting full/u },
  {
    current: { dailyGrowthBytes: 1, diskFreeBytes: 9, diskFullSeconds: 777_600 },
    want: /full in about 9 days/u,
  },
  { current: { dailyGrowthBytes: 1, diskFullSeconds: 1 }, want: /The disk is full/u },
])("describes the storage as $want", ({ current, want }) => {
  expect(textOf({ current })).toMatch(want);
});
