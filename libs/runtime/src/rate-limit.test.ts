import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { RateLimit, TokenBucket } from "./rate-limit.ts";

const { signal } = new AbortController();

describe("RateLimit", () => {
  it("lets callers proceed in order, at its rate", async () => {
    const clock = new ManualClock();
    const limit = new RateLimit(1000, clock);
    const passedMs: number[] = [];
    const all = [500, 1000, 1].map(async (bytes) => {
      await limit.take(bytes, signal);
      passedMs.push(clock.monotonicMs());
    });
    await clock.advance(2000);
    await Promise.all(all);
    expect(passedMs).toEqual([0, 500, 1500]);
  });

  it("never waits at an infinite rate", async () => {
    const limit = new RateLimit(Infinity, new ManualClock());
    await limit.take(1e12, signal);
    await limit.take(1, signal);
  });

  it("stops waiting when the signal aborts", async () => {
    const limit = new RateLimit(1, new ManualClock());
    await limit.take(10, signal);
    const abort = new AbortController();
    const waiting = limit.take(1, abort.signal);
    abort.abort(new Error("enough"));
    await expect(waiting).rejects.toThrow("enough");
  });
});

describe("TokenBucket", () => {
  it("allows a burst, then the rate, and never saves more than one burst", async () => {
    const clock = new ManualClock();
    const bucket = new TokenBucket({ ratePerSecond: 2, burst: 3 }, clock);
    const takeAll = (): number => {
      let taken = 0;
      while (bucket.tryTake()) taken++;
      return taken;
    };
    expect(takeAll()).toBe(3);
    await clock.advance(499);
    expect(takeAll()).toBe(0);
    await clock.advance(1);
    expect(takeAll()).toBe(1);
    await clock.advance(3_600_000);
    expect(takeAll()).toBe(3);
  });

  it("allows nothing until an overdraft is paid back, at the latest rate", async () => {
    const clock = new ManualClock();
    const bucket = new TokenBucket({ ratePerSecond: 1, burst: 3 }, clock);
    bucket.take(7);
    await clock.advance(1000);
    expect([bucket.balance(), bucket.tryTake()]).toEqual([-3, false]);
    bucket.rate = { ratePerSecond: 4, burst: 3 };
    await clock.advance(1000);
    expect([bucket.balance(), bucket.tryTake()]).toEqual([1, true]);
  });

  it("allows nothing if the burst is 0", async () => {
    const clock = new ManualClock();
    const bucket = new TokenBucket({ ratePerSecond: 2, burst: 0 }, clock);
    await clock.advance(10_000);
    expect(bucket.tryTake()).toBe(false);
  });
});
