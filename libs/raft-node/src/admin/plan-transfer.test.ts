import { describe, expect, it } from "@jest/globals";

import { ANY_TERM, termProblem } from "./raft-admin.ts";
import { planDemotion, planPromotionToLeader } from "./plans.ts";
import { leaderFacts } from "../../test/admin/support/leader-facts.ts";

function rejected(kind: string, reason: string | RegExp = "") {
  return { type: "rejected", kind, reason: expect.stringMatching(reason) };
}

describe("promoting a server to leader", () => {
  it.each([
    { name: "works by id", id: "b/0", want: { type: "transfer", to: "b/0" } },
    { name: "works by name", id: "b", want: { type: "transfer", to: "b/0" } },
    { name: "changes nothing if it already leads", id: "a", want: { type: "done" } },
    { name: "is rejected for an unknown server", id: "d", want: rejected("unknown", "server_id=d") },
    {
      name: "is rejected for a learner",
      id: "d",
      facts: leaderFacts({ learners: ["d/0"] }),
      want: rejected("precondition", "only a voter"),
    },
    {
      name: "is rejected for a leaving voter",
      id: "d",
      facts: leaderFacts({ outgoing: ["a/0", "b/0", "c/0", "d/0"] }),
      want: rejected("precondition", "only a voter"),
    },
    {
      name: "is rejected for a server that does not respond",
      id: "b",
      facts: leaderFacts({ silent: ["b/0"] }),
      want: rejected("not-live", "server_id=b/0"),
    },
  ])("$name", ({ id, facts = leaderFacts(), want }) => {
    expect(planPromotionToLeader(facts, id)).toEqual(want);
  });
});

describe("demoting the leader", () => {
  it.each([
    {
      name: "transfers leadership to the voter with the longest log",
      facts: leaderFacts({ match: { "b/0": 4_999 } }),
      want: { type: "transfer", to: "c/0" },
    },
    { name: "resolves ties by id", want: { type: "transfer", to: "b/0" } },
    {
      name: "ignores voters that do not respond",
      facts: leaderFacts({ silent: ["b/0"], match: { "c/0": 10 } }),
      want: { type: "transfer", to: "c/0" },
    },
    {
      name: "ignores learners",
      facts: leaderFacts({ voters: ["a/0", "c/0"], learners: ["b/0"] }),
      want: { type: "transfer", to: "c/0" },
    },
    {
      name: "is rejected if there is no other voter",
      facts: leaderFacts({ voters: ["a/0"] }),
      want: rejected("not-live", "no other voter"),
    },
    {
      name: "is rejected for a server that does not lead",
      id: "b",
      want: rejected("precondition", "leader=a/0"),
    },
    { name: "is rejected for an unknown server", id: "d", want: rejected("unknown") },
  ])("$name", ({ id = "a", facts = leaderFacts(), want }) => {
    expect(planDemotion(facts, id)).toEqual(want);
  });
});

const OTHER_TERM = "the term has changed, check the group's state and retry: ";

describe("termProblem", () => {
  it.each([
    { name: "accepts the current term", currentTerm: 7n, want: undefined },
    { name: "accepts ANY_TERM", currentTerm: ANY_TERM, want: undefined },
    { name: "rejects an older term", currentTerm: 6n, want: `${OTHER_TERM}current_term=6 node_term=7` },
    { name: "rejects a later term", currentTerm: 8n, want: `${OTHER_TERM}current_term=8 node_term=7` },
    { name: "rejects a missing term", currentTerm: 0n, want: `${OTHER_TERM}current_term=0 node_term=7` },
  ])("$name", ({ currentTerm, want }) => {
    expect(termProblem(currentTerm, 7)).toBe(want);
  });
});
