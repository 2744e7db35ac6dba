import { describe, expect, it } from "@jest/globals";

import { checkFinalState, checkHistory, type Read, type Registration } from "./history.ts";

function registered(block: string, startMs: number, endMs?: number): Registration {
  return { block, startMs, endMs };
}

function read(startMs: number, endMs: number, ...blocks: string[]): Read {
  return { startMs, endMs, blocks };
}

describe("checkHistory", () => {
  const registrations = [registered("a", 0, 10), registered("b", 20, 30), registered("lost", 5)];

  it.each([
    {
      what: "reads return exactly the registered blocks",
      reads: [read(11, 12, "a"), read(31, 32, "a", "b")],
    },
    {
      what: "a block is sometimes visible while it is being registered",
      reads: [read(21, 22, "a", "b"), read(21, 29, "a")],
    },
    {
      what: "a failed registration took effect",
      reads: [read(40, 41, "a", "b", "lost"), read(41, 42, "a", "b", "lost")],
    },
    {
      what: "a failed registration takes effect late",
      reads: [read(40, 41, "a", "b"), read(42, 43, "a", "b", "lost")],
    },
    { what: "simultaneous reads return the same", reads: [read(11, 15, "a"), read(12, 14, "a")] },
    { what: "simultaneous reads differ", reads: [read(20, 31, "a"), read(21, 22, "a", "b")] },
  ])("accepts a history in which $what", ({ reads }) => {
    expect(checkHistory({ registrations, reads })).toEqual([]);
  });

  it.each([
    {
      what: "an acknowledged block is missing",
      reads: [read(31, 32, "a")],
      violation: "a read lacks a block that was acknowledged before it: block=b",
    },
    {
      what: "a block is visible before its registration starts",
      reads: [read(12, 13, "a", "b")],
      violation: "a read returned a block that was registered later: block=b",
    },
    {
      what: "a block appears twice",
      reads: [read(12, 13, "a", "a")],
      violation: "a read returned a block twice: block=a",
    },
    {
      what: "a block appears that was never registered",
      reads: [read(12, 13, "a", "x")],
      violation: "a read returned an unknown block: block=x",
    },
    {
      what: "a later block is visible, but an earlier one is not",
      reads: [read(9, 25, "b")],
      violation: "a read lacks a block, but includes a later one: block=a",
    },
    {
      what: "a later read returns fewer blocks",
      reads: [read(12, 13, "a", "lost"), read(14, 15, "a")],
      violation: "a read at 13 ms returned more than a later one that started at 14 ms",
    },
    {
      what: "two reads imply different orders",
      reads: [read(6, 8, "a"), read(6, 9, "lost")],
      violation: "reads at 8 and 9 ms contradict each other",
    },
  ])("rejects a history in which $what", ({ reads, violation }) => {
    expect(checkHistory({ registrations, reads })).toEqual([violation]);
  });

  it("compares a read with all that return less, not only with the next one", () => {
    const reads = [read(100, 101), read(31, 32, "x"), read(33, 34, "x", "y")];
    const unknownEnd = [registered("x", 0), registered("y", 0)];
    expect(checkHistory({ registrations: unknownEnd, reads })).toEqual([
      "a read at 32 ms returned more than a later one that started at 100 ms",
      "a read at 34 ms returned more than a later one that started at 100 ms",
    ]);
  });
});

describe("checkFinalState", () => {
  const registrations = [registered("a", 0, 10), registered("b", 20)];

  it.each([
    { what: "accepts equal nodes", seen: { one: ["a", "b"], two: ["b", "a"] }, violations: [] },
    {
      what: "accepts that a failed registration had no effect",
      seen: { one: ["a"], two: ["a"] },
      violations: [],
    },
    {
      what: "rejects a node that lacks an acknowledged block",
      seen: { one: ["a"], two: [] },
      violations: [
        "node=two: a read lacks a block that was acknowledged before it: block=a",
        "the nodes return different blocks",
      ],
    },
    {
      what: "rejects a failed registration that took effect only on some nodes",
      seen: { one: ["a", "b"], two: ["a"] },
      violations: ["the nodes return different blocks"],
    },
    {
      what: "rejects a duplicate block on all nodes",
      seen: { one: ["a", "b", "b"], two: ["a", "b", "b"] },
      violations: [
        "node=one: a read returned a block twice: block=b",
        "node=two: a read returned a block twice: block=b",
      ],
    },
  ])("$what", ({ seen, violations }) => {
    expect(checkFinalState(registrations, new Map(Object.entries(seen)))).toEqual(violations);
  });
});
