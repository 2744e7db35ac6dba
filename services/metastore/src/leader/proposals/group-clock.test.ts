import { describe, expect, it } from "@jest/globals";
import { FailedPreconditionError, UnavailableError } from "@hearth/errors";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";
import { GroupClock } from "./group-clock.ts";

const DOWN = undefined;
const { signal } = new AbortController();

/** @param peers - how far each peer's clock is ahead of ours. */
function groupOf(peers: readonly (number | undefined)[]) {
  const clock = new ManualClock();
  const { logger, events } = memoryLogger();
  async function askTime(peer: string): Promise<number> {
    const aheadMs = peers[Number(peer)];
    if (aheadMs === DOWN) throw new UnavailableError("down");
    return clock.nowMs() + aheadMs;
  }
  return {
    clock,
    events,
    group: new GroupClock({ clock, logger, askTime, peerNames: () => Object.keys(peers) }),
  };
}

describe("a node's clock", () => {
  it.each([
    { name: "counts if it is alone", peers: [], want: 0 },
    { name: "counts if the others differ only a little", peers: [20_000, 20_000], want: 0 },
    { name: "counts if one other agrees", peers: [HOUR_MS, 0], want: 0 },
    { name: "counts in a tie", peers: [HOUR_MS, DOWN], want: 0 },
    { name: "counts if all differ", peers: [HOUR_MS, -HOUR_MS], want: 0 },
    { name: "is outvoted if it is behind, with one warning", peers: [HOUR_MS, HOUR_MS], want: HOUR_MS },
    { name: "is outvoted if it is ahead, with one warning", peers: [-HOUR_MS, -HOUR_MS], want: -HOUR_MS },
  ])("$name", async ({ peers, want }) => {
    const { clock, events, group } = groupOf(peers);
    const stop = new AbortController();
    const running = group.compareUntil(stop.signal);
    for (let n = 0; n < 4; n++) await clock.advance(25_000);
    stop.abort();
    await Promise.allSettled([running]);
    expect([group.nowMs() - clock.nowMs(), events.length]).toEqual([want, want === 0 ? 0 : 1]);
  });
});

describe("the time of a deletion", () => {
  it.each([
    { name: "needs no second clock if there is none", peers: [] },
    { name: "is confirmed by the caller of a single node", peers: [], caller: 1_000 },
    { name: "is rejected if that caller disagrees", peers: [], caller: HOUR_MS, isRejected: true },
    { name: "is confirmed by a majority of others", peers: [HOUR_MS, HOUR_MS], caller: 0 },
    {
      name: "is rejected in a tie, whatever the caller says",
      peers: [HOUR_MS, DOWN],
      caller: 0,
      isRejected: true,
    },
    { name: "does not matter if the end has passed on all clocks", peers: [-HOUR_MS], end: -HOUR_MS },
    { name: "matters if the end has passed only on some", peers: [-HOUR_MS], end: -1, isRejected: true },
  ])("$name", async ({ peers, caller, end, isRejected = false }) => {
    const { clock, group } = groupOf(peers);
    const timeOf = (aheadMs?: number): number => (aheadMs === undefined ? 0 : clock.nowMs() + aheadMs);
    const outcome = await group
      .confirm({ callerMs: timeOf(caller), endMs: timeOf(end) }, signal)
      .catch((error: unknown) => error);
    expect(outcome?.constructor).toBe(isRejected ? FailedPreconditionError : undefined);
  });
});
