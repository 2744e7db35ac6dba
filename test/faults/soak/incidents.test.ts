import { describe, expect, it } from "@jest/globals";

import { explains, type FaultKind, type InjectedFault, unexplained } from "./incidents.ts";
import { errorsIn } from "./logs.ts";

const FAULTS = {
  outage: { kind: "outage" },
  restart: { kind: "restart" },
  "dead frontend": { kind: "kill", component: "query-frontend" },
  "dead distributor": { kind: "kill", component: "distributor" },
  "dead backend": { kind: "kill", component: "query-backend" },
  "dead metastore": { kind: "kill", component: "metastore" },
} satisfies Record<string, FaultKind>;

const GAP = "some profiles may be missing: a segment writer could not reach the metastore";

function injected(name: keyof typeof FAULTS): InjectedFault {
  return { ...FAULTS[name], name, startMs: 100_000, endMs: 125_000 };
}

describe("from second 100 to 125", () => {
  it.each([
    ["dead frontend", 502, 98, 100, true],
    ["dead frontend", "ECONNRESET", 98, 101, true],
    ["dead frontend", 502, 98, 99, false],
    ["dead frontend", 502, 98, 120, false],
    ["dead frontend", 503, 98, 101, false],
    ["dead frontend", "timeout", 99, 134, false],
    ["dead frontend", "timeout", 66, 101, false],
    ["dead distributor", 502, 98, 100, false],
    ["dead backend", 502, 98, 100, false],
    ["dead backend", 503, 98, 101, false],
    ["dead backend", 504, 98, 128, false],
    ["dead backend", GAP, 101, 102, false],
    ["dead metastore", GAP, 101, 102, true],
    ["dead metastore", GAP, 150, 151, false],
    ["dead metastore", "a block is corrupt", 101, 102, false],
    ["dead metastore", "timeout", 101, 136, false],
    ["restart", 502, 100, 101, false],
    ["outage", GAP, 120, 150, true],
    ["outage", GAP, 150, 151, false],
    ["outage", 503, 101, 106, true],
    ["outage", 429, 130, 131, true],
    ["outage", 503, 120, 150, false],
    ["outage", 504, 95, 125, true],
    ["outage", "timeout", 110, 145, true],
    ["outage", "timeout", 70, 105, false],
    ["outage", "timeout", 126, 161, false],
    ["outage", "timeout", 120, 240, false],
    ["outage", 500, 101, 106, false],
    ["outage", 502, 101, 106, false],
  ] as const)("%s explains a query with %p from %d to %d: %p", (fault, outcome, sent, failed, want) => {
    const isWarning = typeof outcome === "string" && outcome.includes(" ");
    const status = isWarning ? 200 : outcome;
    const request = { sentMs: sent * 1000, service: "query-frontend", status } as const;
    const incident = { timeMs: failed * 1000, source: "shop", message: String(outcome), request };
    expect(explains(injected(fault), incident)).toBe(want);
  });

  const unstored = { level: "error", msg: "segment was not stored" };
  it.each([
    { fault: "outage", second: 140, line: unstored, isFine: true },
    { fault: "outage", second: 99, line: unstored, isFine: false },
    { fault: "outage", second: 150, line: unstored, isFine: false },
    { fault: "outage", second: 150, line: { level: "warn" }, isFine: true },
    { fault: "outage", second: 105, line: { level: "error", msg: "profiles were lost" }, isFine: false },
    { fault: "outage", second: 105, line: { level: "warn", error: "TypeError: x" }, isFine: false },
    { fault: "outage", second: 105, line: "(node:1) MaxListenersExceededWarning", isFine: false },
    { fault: "dead metastore", second: 105, line: unstored, isFine: false },
    { fault: "restart", second: 105, line: unstored, isFine: false },
  ] as const)("$fault leaves $line at $second fine: $isFine", ({ fault, second, line, isFine }) => {
    const text =
      typeof line === "string" ? line : JSON.stringify({ ts: new Date(second * 1000), msg: "m", ...line });
    expect(unexplained(errorsIn(`${text}\n`, "metastore-0"), [injected(fault)])).toHaveLength(isFine ? 0 : 1);
  });
});
