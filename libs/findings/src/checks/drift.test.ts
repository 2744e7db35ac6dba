import { describe, expect, it } from "@jest/globals";

import { CheckedService, type PodMinute } from "../../test/checked-service.ts";

const USUAL = { parse: 3e9, price: 1e9, rank: 2e9, render: 4e9 };
const DAY_MINUTES = 1440;
/** Each run sends profiles for this long after its start and before its end, to keep tests fast. */
const RECORDED_MINUTES = 20;

type Costs = PodMinute["costs"];

/** One step costs 4.5% more, which is too little to be seen by itself. */
const after = (steps: number): Costs => ({ ...USUAL, price: 1e9 + 0.45e9 * steps });
const DRIFT = [0, 1, 2, 3, 4].map(after);

/** Releases the versions v0, v1 and so on, and refreshes after each, as the monitor does. */
class Releases {
  readonly service: CheckedService;
  minute = 0;
  readonly #costs: Costs[] = [];
  readonly #gapMinutes: number;

  constructor(gapMinutes = 3 * DAY_MINUTES) {
    this.#gapMinutes = gapMinutes;
    this.service = new CheckedService((minute, pod) => {
      const [number, age] = [Math.floor(minute / gapMinutes), minute % gapMinutes];
      const isRecorded = pod < 2 && (age < RECORDED_MINUTES || age >= gapMinutes - RECORDED_MINUTES);
      return isRecorded ? { version: `v${number}`, costs: this.#costs[number]! } : undefined;
    });
  }

  release(...all: Costs[]): this {
    for (const costs of all) {
      this.minute = (this.#costs.push(costs) - 1) * this.#gapMinutes + RECORDED_MINUTES;
      this.service.forgetChecks();
      this.service.refresh(this.minute);
    }
    return this;
  }

  lasting(): string[] {
    this.service.refresh(this.minute);
    return this.service
      .findings(this.minute)
      .filter(({ endMs }) => endMs === 0)
      .map(({ release, finding: { drift } }) =>
        drift
          ? `${drift.sinceVersion} to ${drift.version} in ${drift.releaseCount}`
          : `by ${release?.version}`,
      );
  }
}

describe("drift", () => {
  it("is an event without a release, even if nothing was checked before", () => {
    const service = new CheckedService((minute) => {
      const number = Math.floor(minute / 20);
      return { version: `v${number}`, costs: after(number) };
    });
    const { events } = service.refresh(100).report.services[0]!;
    const slower = events.filter(({ finding }) => finding?.verdict === "slower");
    expect(slower).toMatchObject([{ isOver: false, finding: { causes: [{ functionName: "main.price" }] } }]);
    expect(slower[0]).not.toHaveProperty("release");
    expect(slower[0]?.finding?.summary).toMatch(/^Compared with v0, 4 releases earlier, v4 needs about 18%/u);
  });

  it.each([
    { name: "is found when releases are days apart", costs: DRIFT, want: ["v0 to v4 in 4"] },
    { name: "is not found in harmless releases", costs: [USUAL, USUAL, USUAL, USUAL], want: [] },
    {
      name: "does not repeat a regression",
      costs: [USUAL, USUAL, after(8), after(8), after(8)],
      want: ["by v2"],
    },
    {
      name: "outlasts another regression",
      costs: [...DRIFT, { ...after(4), rank: 6e9 }],
      want: ["by v5", "v0 to v4 in 4"],
    },
    { name: "ends with a fix", costs: [...DRIFT, USUAL], want: [] },
    { name: "ends when the cost goes as it came", costs: [...DRIFT, ...[3, 2, 1].map(after)], want: [] },
  ])("$name", ({ costs, want }) => {
    expect(new Releases().release(...costs).lasting()).toEqual(want);
  });

  it("moves its baseline after four weeks, and stays one finding", () => {
    const releases = new Releases(8 * DAY_MINUTES).release(...[0, 1, 2, 3, 4, 5].map(after));
    expect(releases.lasting()).toEqual(["v1 to v5 in 4"]);
  });

  it("starts anew at an accepted release, unless that is undone", () => {
    const releases = new Releases().release(...DRIFT);
    releases.service.acceptedVersions.add("v4");
    expect(releases.lasting()).toEqual([]);
    expect(releases.release(...[6, 8, 10, 12, 14].map(after)).lasting()).toEqual(["v4 to v9 in 5"]);
    releases.service.acceptedVersions.clear();
    expect(releases.lasting()).toEqual(["v0 to v9 in 9"]);
  });
});
