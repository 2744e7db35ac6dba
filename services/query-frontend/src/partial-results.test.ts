import { InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import { describe, expect, it } from "@jest/globals";

import { PartialResults } from "./partial-results.ts";

describe("PartialResults", () => {
  it("rejects a query that could never fit as invalid", () => {
    expect(() => new PartialResults(100).reserve("acme").add(101)).toThrow(InvalidArgumentError);
  });

  it("rejects one of two queries that do not fit together, and lets the other finish", () => {
    const results = new PartialResults(100);
    const [first, second] = [results.reserve("acme"), results.reserve("acme")];
    first.add(50);
    second.add(40);
    expect(() => second.add(20)).toThrow(ResourceExhaustedError);
    second.add(20);
    second[Symbol.dispose]();
    first.add(50);
    expect(() => results.reserve("acme").add(1)).toThrow("-query-frontend.max-partial-results-size");
  });

  it("admits a modest tenant while another one holds everything", () => {
    const results = new PartialResults(100);
    results.reserve("greedy", 100);
    const modest = results.reserve("modest");
    modest.add(50);
    expect(() => modest.add(1)).toThrow(ResourceExhaustedError);
  });
});
