import { describe, expect, it } from "@jest/globals";
import { parseDeleteTask } from "./delete-arguments.ts";

const FLAGS = { selector: "{}", reason: "why" };

describe("the flags of delete-profiles", () => {
  it("default to all times and the current user", () => {
    expect(parseDeleteTask(FLAGS, "me")).toEqual({
      ...FLAGS,
      type: "delete",
      startMs: 0,
      endMs: 0,
      requestedBy: "me",
      isDryRun: false,
      waits: false,
    });
  });

  it.each([
    { flags: { from: "2026-03-01T00:00:00Z" }, want: { startMs: Date.UTC(2026, 2, 1) } },
    { flags: { to: "1772323200000" }, want: { endMs: 1_772_323_200_000 } },
    { flags: { start: "7", end: "2026" }, want: { startMs: 7, endMs: 2026 } },
    { flags: { by: "ops" }, want: { requestedBy: "ops" } },
    { flags: { wait: true }, want: { waits: true } },
    { flags: { dryRun: true, reason: "" }, want: { isDryRun: true } },
  ])("$flags", ({ flags, want }) => {
    expect(parseDeleteTask({ ...FLAGS, ...flags }, "me")).toMatchObject(want);
  });

  it("need no selector for a list", () => {
    expect(parseDeleteTask({ list: true }, "me")).toEqual({ type: "list" });
  });

  it.each([
    { flags: {}, want: "--selector is required" },
    { flags: { selector: "{}" }, want: "--reason is required" },
    { flags: { ...FLAGS, from: "2h" }, want: "--from is neither RFC 3339 nor Unix milliseconds: 2h" },
    { flags: { ...FLAGS, to: "2026-13-01T00:00:00Z" }, want: "--to is neither" },
  ])("are rejected with a reason: $flags", ({ flags, want }) => {
    expect(() => parseDeleteTask(flags, "me")).toThrow(want);
  });
});
