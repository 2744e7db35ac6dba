import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";

import { UnavailableError } from "@hearth/errors";
import { TenantService } from "@hearth/proto/hearth/metastore/v1";
import type { ClosableTransport } from "../undici-transport.ts";
import { deadline } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";

import { HealthCheckedTransport } from "./health-checked-transport.ts";

/**
 * Creates a transport to a fake process, which responds to calls after `callMs` and to health
 * checks after `checkMs`.
 */
function setUp(times: { callMs: number; checkMs: number }, hasAlternative = true) {
  const clock = new ManualClock();
  const peer = { ...times, refuses: false, checkCount: 0, openCount: 0 };
  const dial = (): ClosableTransport => {
    peer.openCount++;
    return {
      async unary(method, signal, timeoutMs = 30_000) {
        if (method.name === "Check") peer.checkCount++;
        if (peer.refuses) throw new UnavailableError("refused");
        using limit = deadline(timeoutMs, clock, signal);
        await clock.sleep(method.name === "Check" ? peer.checkMs : peer.callMs, limit.signal);
        return { message: {} } as never;
      },
      stream: () => Promise.reject(new Error("not called")),
      [Symbol.asyncDispose]: async () => void peer.openCount--,
    };
  };
  const deps = { dial, clock, logger: noopLogger, hasAlternative: () => hasAlternative };
  const transport = new HealthCheckedTransport("a:1", deps);
  /**
   * Makes a call and advances the clock by a minute. Returns a string that says whether the call
   * succeeded and how long it took.
   */
  const call = async (): Promise<string> => {
    const startMs = clock.monotonicMs();
    const ended = (how: string) => () => `${how} after ${clock.monotonicMs() - startMs}`;
    const outcome = createClient(TenantService, transport)
      .getTenants({})
      .then(ended("responded"), ended("failed"));
    await clock.advance(60_000);
    return outcome;
  };
  return { clock, peer, transport, call };
}

describe("HealthCheckedTransport", () => {
  it("does not check a process that responds or is not called", async () => {
    const { peer, call } = setUp({ callMs: 500, checkMs: 1 });
    expect(await call()).toBe("responded after 500");
    expect(peer.checkCount).toBe(0);
  });

  it("waits for a slow call to a healthy process", async () => {
    expect(await setUp({ callMs: 20_000, checkMs: 1 }).call()).toBe("responded after 20000");
  });

  it("gives up on a silent process, and calls it again once it responds to checks", async () => {
    const { clock, peer, call } = setUp({ callMs: Infinity, checkMs: Infinity });
    expect(await call()).toBe("failed after 1750");
    expect(await call()).toBe("failed after 0");
    Object.assign(peer, { callMs: 1, checkMs: 1 });
    await clock.advance(2_000);
    expect(await call()).toBe("responded after 1");
  });

  it("is more patient for a while with a process that was only overloaded", async () => {
    const { clock, peer, call } = setUp({ callMs: 5_000, checkMs: 2_000 });
    expect(await call()).toBe("failed after 1750");
    peer.checkMs = 1;
    await clock.advance(2_000);
    peer.checkMs = 2_000;
    expect(await call()).toBe("responded after 5000");
    expect(await call()).toBe("failed after 1750");
  });

  it("keeps waiting if there is no other process", async () => {
    expect(await setUp({ callMs: 9_000, checkMs: 9_000 }, false).call()).toBe("responded after 9000");
  });

  it("checks a process after a failed call, until it is closed", async () => {
    const { clock, peer, transport, call } = setUp({ callMs: 1, checkMs: 1 });
    peer.refuses = true;
    await call();
    expect(transport.isHealthy).toBe(false);
    await transport[Symbol.asyncDispose]();
    expect([clock.sleeperCount, peer.openCount]).toEqual([0, 0]);
  });
});
