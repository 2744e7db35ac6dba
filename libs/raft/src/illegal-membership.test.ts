import { describe, expect, it } from "@jest/globals";

import { defaultRaftSettings, encodeMembership, RaftCore, type LogEntry, type Membership } from "./index.ts";
import { bootstrap, chainOf } from "../test/scenario/chain-of.ts";

const voters = ["a", "b", "c"];

/** Creates a follower and sends it a membership entry with the given payload. */
function followerAfter(payload: Uint8Array): RaftCore {
  const core = new RaftCore(
    { nodeId: "b", bootId: 1, random: () => 0, chainOf, settings: defaultRaftSettings },
    {
      term: 1,
      vote: undefined,
      start: bootstrap,
      entries: [],
      membership: { voters, outgoing: [], learners: [] },
      applied: bootstrap.index,
    },
  );
  const content = { index: 2, term: 1, type: "membership", payload } as const;
  const entry: LogEntry = { ...content, chain: chainOf(bootstrap.chain, content) };
  const append = { type: "append", from: "a", to: "b", term: 1, prev: bootstrap, commit: 1 } as const;
  core.step({ ...append, entries: [entry], rangeEnd: undefined });
  return core;
}

describe("a configuration from a leader", () => {
  it.each<{ name: string; payload: Uint8Array }>([
    { name: "that cannot be decoded", payload: Uint8Array.of(1, 2, 3) },
    { name: "that is not a legal step", payload: encode({ voters: ["a"], outgoing: [], learners: [] }) },
  ])("$name halts the node without reaching its disk", ({ payload }) => {
    const core = followerAfter(payload);
    const reason = "invalid membership change in the log: index=2";
    expect(core.status().halt).toMatchObject({ type: "fatal", reason });
    expect(core.status().lastIndex).toBe(1);
    expect(core.hasReady()).toBe(false);
  });

  it("that is a legal step takes effect immediately", () => {
    const joint = { voters: ["a", "b", "d"], outgoing: voters, learners: [] };
    expect(followerAfter(encode(joint)).membership).toEqual(joint);
  });
});

function encode(membership: Membership): Uint8Array {
  return encodeMembership(membership);
}
