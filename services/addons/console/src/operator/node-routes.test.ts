import { ANY_TERM } from "@hearth/ui";
import { describe, expect, it } from "@jest/globals";

import { parseAction } from "./node-routes.ts";

describe("parseAction", () => {
  it.each(["add", "remove", "promote", "demote"] as const)("accepts %s", (type) => {
    const action = parseAction(new URLSearchParams({ [type]: " b:9099/1 ", "current-term": "7" }));
    expect(action).toEqual({ type, serverId: "b:9099/1", currentTerm: 7n });
  });

  it("accepts any term", () => {
    const action = parseAction(new URLSearchParams(`add=b&current-term=${ANY_TERM}`));
    expect(action).toMatchObject({ currentTerm: 2n ** 64n - 1n });
  });

  it.each([
    { name: "no action", form: "current-term=7", problem: "exactly one" },
    { name: "two actions", form: "add=b&remove=c&current-term=7", problem: "exactly one" },
    { name: "a repeated action", form: "add=b&add=c&current-term=7", problem: "exactly one" },
    { name: "an empty server id", form: "add=+&current-term=7", problem: "add must be a server id" },
    { name: "a missing term", form: "add=b", problem: "current-term" },
    { name: "a term that is not a number", form: "add=b&current-term=-1", problem: "current-term" },
    {
      name: "a term above 64 bits",
      form: "add=b&current-term=18446744073709551616",
      problem: "current-term",
    },
  ])("rejects $name", ({ form, problem }) => {
    expect(parseAction(new URLSearchParams(form))).toContain(problem);
  });
});
