import { describe, expect, it } from "@jest/globals";
import type { LogEntry } from "@hearth/raft";

import { followLog } from "../../../src/recovery/lost-majority/follow-log.ts";
import { bootstrapPosition } from "@hearth/raft-node";
import { ListMachine } from "@hearth/raft-node/testing";
import {
  allCommands,
  LAST_INDEX,
  positionAt,
  survivorEnd,
  survivorEntries,
  survivorIdentity,
} from "../../support/survivor-files.ts";

const from = bootstrapPosition(survivorIdentity);
const { signal } = new AbortController();

/** Runs `followLog` over the given entries, with a fake clock that advances by 400 ms per entry. */
async function follow(entries: readonly (LogEntry | undefined)[], stop = signal) {
  let nowMs = 0;
  const stateMachine = new ListMachine();
  const reported: string[] = [];
  const log = {
    async *entries(index: number) {
      for (const [at, entry] of entries.entries()) {
        nowMs += 400;
        if (at + 2 >= index) yield { index: at + 2, entry };
      }
    },
  };
  const membership = await followLog(
    {
      log,
      stateMachine,
      clock: { monotonicMs: () => nowMs },
      onApplied: ({ appliedCount, totalCount }) => void reported.push(`${appliedCount} of ${totalCount}`),
    },
    { from, end: survivorEnd },
    stop,
  );
  return { membership, reported, applied: stateMachine.applied };
}

function damagedAt(index: number): (LogEntry | undefined)[] {
  return survivorEntries.map((entry) =>
    entry.index === index ? { ...entry, payload: Uint8Array.of(1) } : entry,
  );
}

describe("following a log to its end", () => {
  it("applies the entries, returns the last membership, and reports progress once a second", async () => {
    const { membership, reported, applied } = await follow(survivorEntries);
    expect(applied).toEqual(allCommands);
    expect(membership).toEqual({ voters: ["a:1/0", "b:1/0", "c:1/0"], outgoing: [], learners: ["d:1/6"] });
    expect(reported).toEqual(["3 of 11", "6 of 11", "9 of 11"]);
  });

  it("ignores damaged entries after the end", async () => {
    const torn = { ...survivorEntries.at(-1)!, index: LAST_INDEX + 1 };
    expect((await follow([...survivorEntries, torn])).applied).toEqual(allCommands);
  });

  it.each<{ name: string; entries: readonly (LogEntry | undefined)[]; problem: string }>([
    {
      name: "an entry changed since the log was examined",
      entries: damagedAt(6),
      problem: "index=6",
    },
    {
      name: "an entry cannot be read",
      entries: survivorEntries.map((entry) => (entry.index === 9 ? undefined : entry)),
      problem: "an entry is damaged: index=9",
    },
    {
      name: "the log ends too early",
      entries: survivorEntries.filter(({ index }) => index <= positionAt(8).index),
      problem: "the log ends too early: index=8",
    },
  ])("fails if $name", async ({ entries, problem }) => {
    await expect(follow(entries)).rejects.toThrow(problem);
  });

  it("stops when the signal aborts", async () => {
    await expect(follow(survivorEntries, AbortSignal.abort(new Error("stopped")))).rejects.toThrow("stopped");
  });
});
