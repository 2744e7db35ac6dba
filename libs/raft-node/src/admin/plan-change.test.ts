import { describe, expect, it } from "@jest/globals";

import { planAddition, planRemoval, planReplacement } from "./plans.ts";
import { leaderFacts } from "../../test/admin/support/leader-facts.ts";

const ABC = ["a/0", "b/0", "c/0"];
const done = { type: "done" };

function change(voters: readonly string[], learners: readonly string[] = []) {
  return { type: "change", target: { voters, learners } };
}

function rejected(kind: string, reason: string | RegExp = "") {
  const text = expect.stringMatching(reason);
  return { type: "rejected", kind, reason: text };
}

describe("adding a server", () => {
  it.each([
    { name: "by name assigns a new incarnation", id: "d", want: change(ABC, ["d/5001"]) },
    { name: "by id uses the id unchanged", id: "d/3", want: change(ABC, ["d/3"]) },
    {
      name: "keeps existing learners",
      id: "d",
      facts: leaderFacts({ learners: ["e/0"] }),
      want: change(ABC, ["e/0", "d/5001"]),
    },
    { name: "by name changes nothing if it is already a member", id: "b", want: done },
    { name: "by id changes nothing if it is already a member", id: "b/0", want: done },
    {
      name: "changes nothing if it is already a learner",
      id: "d",
      facts: leaderFacts({ learners: ["d/2"] }),
      want: done,
    },
    {
      name: "that is already a member succeeds even during another change",
      id: "b",
      facts: leaderFacts({ isCommitted: false }),
      want: done,
    },
    {
      name: "with a later incarnation keeps the old voter until the new one has caught up",
      id: "b/1",
      want: change(ABC, ["b/1"]),
    },
    {
      name: "with a later incarnation replaces a learner of the same name",
      id: "d/2",
      facts: leaderFacts({ learners: ["d/1"] }),
      want: change(ABC, ["d/2"]),
    },
    {
      name: "with an outdated incarnation is rejected",
      id: "b/1",
      facts: leaderFacts({ voters: ["a/0", "b/2", "c/0"] }),
      want: rejected("precondition", "b/2"),
    },
    {
      name: "by name is rejected during another change",
      id: "d",
      facts: leaderFacts({ outgoing: ["a/0", "b/0"] }),
      want: rejected("busy"),
    },
    {
      name: "by id is rejected during another change",
      id: "d/0",
      facts: leaderFacts({ isCommitted: false }),
      want: rejected("busy"),
    },
    ...["", "a b", "a/b", "a/0/1", "a/-1", "a/01", "a/", "/0", "x".repeat(201)].map((id) => ({
      name: `with an invalid name is rejected: ${JSON.stringify(id.slice(0, 9))}`,
      id,
      want: rejected("invalid"),
    })),
  ])("$name", ({ id, facts = leaderFacts(), want }) => {
    expect(planAddition(facts, id)).toEqual(want);
  });
});

describe("removing a server", () => {
  it.each([
    { name: "by id removes a voter", id: "b/0", want: change(["a/0", "c/0"]) },
    { name: "by name removes a voter", id: "b", want: change(["a/0", "c/0"]) },
    {
      name: "without a vote does not require other live servers",
      id: "d",
      facts: leaderFacts({ learners: ["d/0", "e/0"], silent: ["b/0", "c/0", "d/0"] }),
      want: change(ABC, ["e/0"]),
    },
    {
      name: "that is lost is allowed if the others are live",
      id: "b",
      facts: leaderFacts({ silent: ["b/0"] }),
      want: change(["a/0", "c/0"]),
    },
    {
      name: "that is live is rejected if the rest would depend on a lost one",
      id: "c",
      facts: leaderFacts({ silent: ["b/0"] }),
      want: rejected("not-live", "live=1 needed=2 voters=2"),
    },
    {
      name: "does not count servers that lost acknowledged entries",
      id: "c",
      facts: leaderFacts({ regressed: ["b/0"] }),
      want: rejected("not-live", "live=1 needed=2 voters=2"),
    },
    {
      name: "from a group of five requires three live voters among the remaining four",
      id: "e",
      facts: leaderFacts({ voters: [...ABC, "d/0", "e/0"], silent: ["d/0"] }),
      want: change([...ABC, "d/0"]),
    },
    {
      name: "from a group of five is rejected if two others are lost",
      id: "e",
      facts: leaderFacts({ voters: [...ABC, "d/0", "e/0"], silent: ["c/0", "d/0"] }),
      want: rejected("not-live", "live=2 needed=3 voters=4"),
    },
    {
      name: "is rejected for the leader, with instructions",
      id: "a",
      want: rejected("precondition", "DemoteLeader"),
    },
    {
      name: "is rejected for the leader even if there is also a temporary obstacle",
      id: "a",
      facts: leaderFacts({ isCommitted: false }),
      want: rejected("precondition", "DemoteLeader"),
    },
    {
      name: "is rejected for the last voter",
      id: "a/0",
      facts: leaderFacts({ voters: ["a/0"] }),
      want: rejected("precondition"),
    },
    { name: "that is unknown is rejected", id: "d", want: rejected("unknown", "server_id=d") },
    {
      name: "with a different incarnation is rejected",
      id: "b/1",
      want: rejected("unknown", "server_id=b/1"),
    },
    {
      name: "with an ambiguous name is rejected",
      id: "b",
      facts: leaderFacts({ learners: ["b/1"] }),
      want: rejected("precondition", "b/0,b/1"),
    },
    {
      name: "is rejected during another change",
      id: "b",
      facts: leaderFacts({ isCommitted: false }),
      want: rejected("busy"),
    },
    { name: "with an invalid name is rejected", id: "b c", want: rejected("invalid") },
  ])("$name", ({ id, facts = leaderFacts(), want }) => {
    expect(planRemoval(facts, id)).toEqual(want);
  });
});

describe("replacing a server", () => {
  const withD = leaderFacts({ learners: ["d/0"] });
  it.each([
    {
      name: "turns a learner into a voter in a single step",
      facts: withD,
      want: change(["a/0", "c/0", "d/0"]),
    },
    {
      name: "keeps other learners",
      facts: leaderFacts({ learners: ["d/0", "e/0"] }),
      want: change(["a/0", "c/0", "d/0"], ["e/0"]),
    },
    {
      name: "accepts a replacement that is already a voter",
      facts: leaderFacts({ voters: [...ABC, "d/0"] }),
      want: change(["a/0", "c/0", "d/0"]),
    },
    {
      name: "works for a lost server",
      facts: leaderFacts({ learners: ["d/0"], silent: ["b/0"] }),
      want: change(["a/0", "c/0", "d/0"]),
    },
    {
      name: "is rejected while the replacement lags behind",
      facts: leaderFacts({ learners: ["d/0"], match: { "d/0": 3_000 } }),
      want: rejected("not-live", "not caught up"),
    },
    {
      name: "is rejected if the replacement is not a member, with instructions",
      want: rejected("unknown", "AddNode"),
    },
    {
      name: "is rejected for an unknown server",
      of: "x",
      facts: withD,
      want: rejected("unknown", "server_id=x"),
    },
    {
      name: "is rejected for the leader",
      of: "a",
      facts: withD,
      want: rejected("precondition", "DemoteLeader"),
    },
    { name: "is rejected if the replacement is the same server", by: "b/0", want: rejected("invalid") },
    {
      name: "is rejected for a learner",
      of: "e",
      facts: leaderFacts({ learners: ["d/0", "e/0"] }),
      want: rejected("precondition", "RemoveNode"),
    },
    {
      name: "is rejected during another change",
      facts: leaderFacts({ learners: ["d/0"], isCommitted: false }),
      want: rejected("busy"),
    },
  ])("$name", ({ of = "b", by = "d", facts = leaderFacts(), want }) => {
    expect(planReplacement(facts, { serverId: of, replacementId: by })).toEqual(want);
  });
});
