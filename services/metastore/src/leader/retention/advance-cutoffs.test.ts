import { HOUR_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { advanceCutoff, NEVER, type SteadyCutoff } from "./advance-cutoffs.ts";

interface Look {
  /** The cutoff computed from the retention settings, or 0 if nothing expires. */
  readonly requestedHours: number;
  /** The monotonic time since the previous retention run, or 0 after a restart. */
  readonly elapsedHours: number;
}

/**
 * Simulates a series of retention runs and returns the effective cutoff after each run, in hours.
 */
function cutoffsAfter(looks: readonly Look[]): number[] {
  let cutoff: SteadyCutoff | undefined;
  return looks.map(({ requestedHours, elapsedHours }) => {
    const wantedMs = requestedHours * HOUR_MS || NEVER;
    cutoff = advanceCutoff(cutoff ?? { cutoffMs: wantedMs }, wantedMs, elapsedHours * HOUR_MS);
    return Math.max(0, cutoff.cutoffMs / HOUR_MS);
  });
}

describe("the cutoff of a tenant", () => {
  it.each<{
    name: string;
    looks: readonly (readonly [requestedHours: number, elapsedHours: number])[];
    want: number[];
  }>([
    {
      name: "advances with time, also after a short downtime",
      looks: [
        [1000, 0],
        [1006, 6],
        [1007, 0],
      ],
      want: [1000, 1006, 1007],
    },
    {
      name: "moves back at once",
      looks: [
        [1000, 0],
        [500, 1],
        [0, 1],
      ],
      want: [1000, 500, 0],
    },
    {
      name: "jumps ahead after a day of requests, whether or not the server restarts",
      looks: [
        [1000, 0],
        [2000, 1],
        [2012, 12],
        [2013, 0],
        [2024, 11],
        [2025, 1],
      ],
      want: [1000, 1001, 1013, 1013, 1024, 2025],
    },
    {
      name: "does not jump if the request lasted only some hours",
      looks: [
        [1000, 0],
        [2000, 0],
        [2020, 20],
        [1021, 1],
        [2022, 1],
        [2042, 20],
      ],
      want: [1000, 1000, 1020, 1021, 1022, 1042],
    },
    {
      name: "starts after a day if everything was kept before",
      looks: [
        [0, 0],
        [1000, 1],
        [1023, 23],
        [1024, 1],
      ],
      want: [0, 0, 0, 1024],
    },
    {
      name: "waits another day for a second jump",
      looks: [
        [1000, 0],
        [2000, 0],
        [3023, 23],
        [3024, 1],
        [3047, 23],
        [3048, 1],
      ],
      want: [1000, 1000, 1023, 2024, 2047, 3048],
    },
    {
      name: "jumps only as far as is still requested",
      looks: [
        [1000, 0],
        [3000, 0],
        [2012, 12],
        [2024, 12],
      ],
      want: [1000, 1000, 1012, 2024],
    },
  ])("$name", ({ looks, want }) => {
    expect(
      cutoffsAfter(looks.map(([requestedHours, elapsedHours]) => ({ requestedHours, elapsedHours }))),
    ).toEqual(want);
  });
});
