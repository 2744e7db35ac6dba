import { describe, expect, it } from "@jest/globals";

import { Ledger, valueOf } from "./ledger.ts";

describe("Ledger", () => {
  const ledger = new Ledger();
  const acknowledged = ledger.send("api");
  const unacknowledged = ledger.send("api");
  ledger.acknowledge(acknowledged);
  const [one, two] = [valueOf(acknowledged), valueOf(unacknowledged)];

  it.each([
    {
      name: "accepts a complete series",
      points: [
        [1, one],
        [2, two],
      ],
      offenses: [],
    },
    { name: "accepts missing profiles that were not acknowledged", points: [[1, one]], offenses: [] },
    {
      name: "reports missing profiles that were acknowledged",
      points: [[2, two]],
      offenses: ["acknowledged profile is lost: service=api second=1"],
    },
    {
      name: "reports duplicates",
      points: [
        [1, one],
        [2, 2 * two],
      ],
      offenses: [`sent profile has ${2 * two} instead of ${two}: service=api second=2`],
    },
    {
      name: "reports profiles that were never sent",
      points: [
        [1, one],
        [3, 7],
      ],
      offenses: ["profile was never sent: service=api second=3"],
    },
  ])("$name", ({ points, offenses }) => {
    expect(ledger.check("api", new Map(points as [number, number][]))).toEqual(offenses);
  });
});
