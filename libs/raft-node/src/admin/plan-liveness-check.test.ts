import { describe, expect, it } from "@jest/globals";

import { planAddition, planRemoval, planLivenessCheck, withLivenessAt } from "./plans.ts";
import { leaderFacts } from "../../test/admin/support/leader-facts.ts";

describe("proof that voters are alive", () => {
  const facts = leaderFacts({ learners: ["d/0"] });
  it.each([
    {
      name: "is an entry that changes nothing",
      plan: planRemoval(facts, "b"),
      want: { type: "change", target: { voters: ["a/0", "b/0", "c/0"], learners: ["d/0"] } },
    },
    { name: "is not needed to remove a learner", plan: planRemoval(facts, "d"), want: { type: "done" } },
    {
      name: "is not needed to add a server",
      plan: planAddition(facts, "e"),
      want: { type: "done" },
    },
    {
      name: "is not needed if there is nothing to do",
      plan: planAddition(facts, "b"),
      want: { type: "done" },
    },
    {
      name: "is not requested if the change is rejected",
      plan: planRemoval(facts, "a"),
      want: expect.objectContaining({ type: "rejected", kind: "precondition" }),
    },
  ])("$name", ({ plan, want }) => {
    expect(planLivenessCheck(facts, plan)).toEqual(want);
  });

  it.each([
    { name: "consists of acknowledging the entry", match: {}, kind: undefined },
    { name: "does not include earlier responses", match: { "c/0": 4_999 }, kind: "not-live" },
    { name: "is not required from the leaving server", match: { "b/0": 4_999 }, kind: undefined },
  ])("$name", ({ match, kind }) => {
    expect(planRemoval(withLivenessAt(leaderFacts({ match }), 5_000), "b")).toMatchObject(
      kind === undefined ? { type: "change" } : { type: "rejected", kind },
    );
  });
});
