import { describe, expect, it } from "@jest/globals";

import type { Survivor } from "../../../src/recovery/lost-majority/plan-survivor.ts";
import { outcomeText, stepText } from "../../../src/recovery/lost-majority/recovery-text.ts";

const identity = { clusterId: "ab".repeat(16), recoveryEpoch: 0, nodeId: "a:1/0" };
const survivor: Survivor = {
  identity,
  term: 8,
  snapshotIndex: 40,
  end: { index: 100, term: 7, chain: 77 },
  membership: { voters: ["a:1/0", "b:1/0"], outgoing: ["b:1/0", "c:1/0"], learners: ["d:1/9"] },
  toWipe: ["b:1", "c:1", "d:1"],
};
const recovered = {
  identity: { ...identity, recoveryEpoch: 1 },
  term: 7,
  vote: undefined,
  witness: { index: 100, chain: 77 },
};

describe("the text for the operator", () => {
  it("describes the possible recovery", () => {
    expect(outcomeText({ type: "planned", survivor })).toBe(
      `survivor        a:1/0
cluster         abababababababababababababababab
epoch           0
members         a:1/0 (voter), b:1/0 (voter, leaving voter), c:1/0 (leaving voter), d:1/9 (learner)
last index      100
last term       7 (latest seen: 8)
snapshot        40, followed by 60 log entries
With --accept-data-loss, a:1/0 becomes the only voter, in epoch 1,
with all log entries up to 100. Entries that only other nodes have are lost. Of several survivors,
choose the one with the highest last term, then the highest last index.
Folders to empty afterwards: b:1, c:1, d:1
Nothing was changed, because --accept-data-loss was not given.
`,
    );
  });

  it("describes the next steps after a recovery", () => {
    expect(outcomeText({ type: "recovered", recovered, survivor })).toBe(
      `a:1 is recovered: the only voter, epoch 1, last index 100, term 7.
The old state was kept as hard-state.before-recovery-1, log.before-recovery-1, snapshots.before-recovery-1.
What to do next:
1. Start this node. It becomes the leader at once.
2. Empty the folders of b:1, c:1, d:1.
   Start them with a:1 in their -metastore.raft.bootstrap-peers. They join automatically.
3. Beside this node, run 'npm start -- rebuild-index -after-restore' to catch up with the bucket.
4. When everything works, delete the old state.
`,
    );
  });

  it("does not name the other nodes after completing an interrupted recovery", () => {
    expect(outcomeText({ type: "recovered", recovered, survivor: undefined })).toContain(
      "2. Empty the folders of all other nodes.\n",
    );
  });

  it("reports an interrupted recovery if data loss is not accepted", () => {
    expect(outcomeText({ type: "unfinished", recovered })).toBe(
      `A recovery of a:1 to epoch 1 was interrupted. The node cannot start until it is finished.
Nothing was changed. To finish it, run this again with --accept-data-loss.
`,
    );
  });

  it("reports progress", () => {
    const steps = [
      { type: "applying", appliedCount: 5, totalCount: 9 },
      { type: "writing" },
      { type: "checking" },
    ] as const;
    expect([...steps, { type: "swapping" } as const].map(stepText).join("")).toBe(
      `reading the log: 5 of 9 entries
writing the state at the end of the log
reading it back
replacing the old state
`,
    );
  });
});
