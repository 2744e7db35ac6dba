import { expect, it } from "@jest/globals";

import { indexMutation } from "./mutations.ts";

it("indexes or rejects mutated files, without any unexpected error", async () => {
  const outcomes = new Set<boolean>();
  for (let seed = 0; seed < 400; seed++) outcomes.add(await indexMutation(seed));
  expect(outcomes.size).toBe(2);
}, 120_000);
