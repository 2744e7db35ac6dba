import { expect, it } from "@jest/globals";
import { systemClock } from "@hearth/runtime";
import { Readiness, type ReadinessScope } from "@hearth/server";

import { metastoreReadinessChecks } from "./readiness-checks.ts";

it.each([
  { waitsForPeers: false, forProcess: ["no leader"] },
  { waitsForPeers: true, forProcess: [] },
])(
  "a missing leader stops a rollout unless other nodes are down: %j",
  async ({ waitsForPeers, forProcess }) => {
    const checks = metastoreReadinessChecks({
      waitsForPeers,
      isCutOffFromDisk: false,
      readinessProblem: () => "no leader",
      diskProblem: () => Promise.resolve(undefined),
    });
    const reasonsFor = async (scope: ReadinessScope): Promise<string[]> =>
      (await new Readiness(checks, systemClock).evaluate(scope)).flatMap(({ reason }) => reason ?? []);
    expect(await reasonsFor("process")).toEqual(forProcess);
    expect(await reasonsFor("all")).toEqual(["no leader"]);
    expect(new Set(checks.map(({ name }) => name)).size).toBe(checks.length);
  },
);
