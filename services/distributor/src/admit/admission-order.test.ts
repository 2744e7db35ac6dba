import { ResourceExhaustedError } from "@hearth/errors";
import { expect, it } from "@jest/globals";

import { prepareProfiles } from "../prepare/prepare-profiles.ts";
import { NOW_MS, pushedCpu, signal, testBench } from "../../test/support/fakes.ts";

const REACHED_QUOTA = {
  period_type: "hour",
  period_limit_mb: 1,
  limit_reset_time: NOW_MS / 1000 + 3600,
  limit_reached: true,
  sampling: { num_requests: 1, period: "1m" },
  usage_groups: {},
} as const;

const FITS_ONE_PROFILE_MB = (1.9 * pushedCpu("a").body.length) / 2 ** 20;

type Setup = NonNullable<Parameters<typeof testBench>[0]>;

/** Each check lets only one profile pass. The order is that of docs/internals/architecture.md. */
const CHECKS: (Setup & { rejection: string })[] = [
  { rejection: "too many profiles", settings: { maxProfilesPerPush: 1 } },
  { rejection: "ingestion_body_limit_mb", limits: { ingestionBodyLimitMb: FITS_ONE_PROFILE_MB } },
  { rejection: "reached", limits: { ingestionLimit: REACHED_QUOTA } },
  {
    rejection: "push rate limit",
    limits: { ingestionBurstSizeMb: FITS_ONE_PROFILE_MB / 2 },
  },
  {
    rejection: "no thread",
    preparer: {
      async prepareProfiles(task) {
        if (task.inputs.length > 1) throw new ResourceExhaustedError("no thread");
        return prepareProfiles(task);
      },
    },
  },
];

it.each(CHECKS)("a push is rejected with '$rejection' before it reaches any later check", async (check) => {
  const setup: Setup = {};
  for (const next of CHECKS.slice(CHECKS.indexOf(check)))
    Object.assign(setup, next, { limits: { ...setup.limits, ...next.limits } });
  const { distributor } = testBench(setup);
  await distributor.push("acme", [pushedCpu("a")], signal);
  await expect(distributor.push("acme", [pushedCpu("b"), pushedCpu("c")], signal)).rejects.toThrow(
    check.rejection,
  );
});
