import { DAY_MS } from "./time-units.ts";
import { describe, expect, it, jest } from "@jest/globals";

import { systemClock } from "./clock.ts";

describe("systemClock.sleep", () => {
  it("supports delays longer than the maximum of `setTimeout`", async () => {
    const stop = new AbortController();
    const onEnd = jest.fn();
    const sleep = systemClock.sleep(60 * DAY_MS, stop.signal).then(onEnd);
    // If `sleep` passed the oversized delay straight to `setTimeout`, the timer would fire within a
    // millisecond. A short wait is therefore enough to catch that bug.
    await systemClock.sleep(20);
    expect(onEnd).not.toHaveBeenCalled();
    stop.abort(new Error("enough"));
    await expect(sleep).rejects.toThrow("enough");
  });
});

describe("systemClock", () => {
  it("follows changes of the machine's clock", () => {
    const setMs = Date.now() + DAY_MS;
    const clock = jest.spyOn(Date, "now").mockReturnValue(setMs);
    expect(systemClock.nowMs()).toBe(setMs);
    expect(systemClock.nowNanos()).toBe(BigInt(setMs) * 1_000_000n);
    clock.mockRestore();
  });
});
