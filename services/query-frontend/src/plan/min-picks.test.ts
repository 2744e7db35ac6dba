import { SURVEYED_QUANTA } from "@hearth/block";
import { expect, it } from "@jest/globals";

import { chooseQuantum } from "./choose-quantum.ts";

const TOTAL = 2 ** 40;

it.each([
  { name: "is kept if no picks are needed", minPickCount: 0, exactCostMs: TOTAL, picks: 2 },
  { name: "is stretched for the needed picks", minPickCount: 250, exactCostMs: TOTAL, picks: 256 },
  { name: "is stretched to at most a second", minPickCount: 1e6, exactCostMs: TOTAL, picks: 724 },
  { name: "is not stretched to reading all samples", minPickCount: 250, exactCostMs: 70, picks: 64 },
])("a small budget $name", ({ minPickCount, exactCostMs, picks }) => {
  // Each pick costs a millisecond.
  const costsMs = SURVEYED_QUANTA.map((quantum) => Math.min(exactCostMs, TOTAL / quantum));
  const survey = { firstMs: 0, lastMs: 1, services: [], finestQuantum: 0, refinement: 0, total: TOTAL };
  const tolerance = { reads: "samples", hours: true, share: 1, minPickCount } as const;
  const { maxQuantum } = chooseQuantum([{ ...survey, costsMs, exactCostMs }], tolerance, 0.7);
  expect(Math.round(TOTAL / maxQuantum)).toBe(picks);
});
