import { describe, expect, it } from "@jest/globals";

import { Progress } from "./progress.ts";

function replicating(matchIndex: number): Progress {
  const progress = new Progress(matchIndex + 1);
  progress.acknowledge(matchIndex);
  progress.becomeReplicate();
  return progress;
}

describe("the progress of a peer", () => {
  it("pauses after an Append in state `probe`", () => {
    const progress = new Progress(5);
    progress.noteSent(7, 100);
    expect(progress).toMatchObject({ isPaused: true, nextIndex: 5, inFlightCount: 0 });
  });

  it("does not pause in state `replicate`", () => {
    const progress = replicating(4);
    progress.noteSent(7, 100);
    expect(progress).toMatchObject({ isPaused: false, nextIndex: 8, inFlightCount: 1 });
  });

  it.each([
    { name: "16 Appends", count: 16, sizeBytes: 1 },
    { name: "8 MiB", count: 8, sizeBytes: 1024 * 1024 },
    { name: "one Append of 8 MiB", count: 1, sizeBytes: 8 * 1024 * 1024 },
  ])("has a full window after $name without a response", ({ count, sizeBytes }) => {
    const progress = replicating(0);
    for (let sent = 1; sent <= count; sent++) {
      expect(progress.isWindowFull).toBe(false);
      progress.noteSent(sent, sizeBytes);
    }
    expect(progress.isWindowFull).toBe(true);
    progress.acknowledge(1);
    expect(progress.isWindowFull).toBe(false);
  });

  it.each([
    { name: "one Append", index: 3, hasAdvanced: true, inFlight: 2, match: 3 },
    { name: "several at once", index: 6, hasAdvanced: true, inFlight: 1, match: 6 },
    { name: "part of one", index: 5, hasAdvanced: true, inFlight: 2, match: 5 },
    { name: "nothing new", index: 2, hasAdvanced: false, inFlight: 3, match: 2 },
    { name: "less than before", index: 1, hasAdvanced: false, inFlight: 3, match: 2 },
  ])("frees the window after an acknowledgement: $name", ({ index, hasAdvanced, inFlight, match }) => {
    const progress = replicating(2);
    for (const last of [3, 6, 9]) progress.noteSent(last, 10);
    expect(progress.acknowledge(index)).toBe(hasAdvanced);
    expect(progress).toMatchObject({ inFlightCount: inFlight, matchIndex: match, nextIndex: 10 });
  });

  it("never probes below the acknowledged index", () => {
    const progress = replicating(5);
    progress.noteSent(9, 10);
    progress.becomeProbe(3);
    expect(progress).toMatchObject({ state: "probe", nextIndex: 6, inFlightCount: 0, isPaused: false });
  });

  it("continues after the acknowledged index when replication resumes", () => {
    const progress = new Progress(9);
    progress.noteSent(9, 10);
    progress.acknowledge(4);
    progress.becomeReplicate();
    expect(progress).toMatchObject({ state: "replicate", nextIndex: 5, isPaused: false });
  });

  it("does not count toward commits if the peer has lost acknowledged entries", () => {
    const progress = replicating(5);
    expect(progress.countedIndex).toBe(5);
    progress.hasRegressed = true;
    expect(progress.countedIndex).toBe(0);
  });
});
