import { describe, expect, it } from "@jest/globals";

import { checkLoad, type RequestRecord } from "./load-report.ts";

const QUICK: RequestRecord = { kind: "push", phase: "kill", durationMs: 500, errors: [] };

describe("checkLoad", () => {
  it.each<{ name: string; request: Partial<RequestRecord>; want: string[] }>([
    { name: "accepts a short interruption", request: { durationMs: 2_900, errors: ["503"] }, want: [] },
    {
      name: "does not let many quick pushes hide a long interruption",
      request: { durationMs: 3_100, errors: ["503"] },
      want: ["retried pushes took 3.1 s at p99; the limit is 3.0 s"],
    },
    {
      name: "reports a query that hangs",
      request: { kind: "query", durationMs: 11_000 },
      want: ["kill: a query took 11.0 s; the limit is 10.0 s"],
    },
  ])("$name", ({ request, want }) => {
    const requests = [...Array.from({ length: 500 }, () => QUICK), { ...QUICK, ...request }];
    expect(checkLoad({ acknowledgedCount: 500, requests, offenses: [] })).toEqual(want);
  });
});
