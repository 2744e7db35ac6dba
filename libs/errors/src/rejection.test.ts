import { describe, expect, it } from "@jest/globals";

import { Code } from "./code.ts";
import { inContext, problemOf, rejection, rejectionOf, RETRY, type RejectionFacts } from "./rejection.ts";

describe("rejection", () => {
  it.each<{ facts: Partial<RejectionFacts>; message: string; remedy: RegExp }>([
    { facts: { remedy: "wait" }, message: "full; check; wait", remedy: /^wait$/u },
    { facts: { remedy: "wait", separator: ": " }, message: "full; check: wait", remedy: /^wait$/u },
    { facts: { remedy: RETRY }, message: "full; check; retry", remedy: /add distributors/u },
    { facts: {}, message: "full; check", remedy: /add distributors/u },
  ])("builds the message $message, and can tell its problem", ({ facts, message, remedy }) => {
    const built = rejection({ reason: "overloaded", problem: "full; check", ...facts });
    expect(built).toEqual({
      reason: "overloaded",
      setting: "",
      message,
      remedy: expect.stringMatching(remedy),
    });
    expect(problemOf(built)).toBe("full; check");
    expect(problemOf(inContext("profile 2: ", built))).toBe("profile 2: full; check");
  });

  it("never takes the reason from the words of a message", () => {
    const error = { code: Code.ResourceExhausted, message: "push rate limit (ingestion_rate_mb); raise it" };
    expect(rejectionOf(error)).toMatchObject({ reason: "overloaded", setting: "" });
  });
});
