import { expect, it } from "@jest/globals";

import { countOutcomes } from "./planted-peaks.ts";

it("ranks a planted label value first in 95% of fleets, and names one in at most 2% of even rises", () => {
  const { found, falselyNamed } = countOutcomes(0);
  expect(found).toBeGreaterThanOrEqual(190);
  expect(falselyNamed).toBeLessThanOrEqual(4);
}, 300_000);
