import { describe, expect, it } from "@jest/globals";
import { memoryLogger } from "@hearth/telemetry/testing";
import { Caller, type Role, TENANT_HEADER } from "@hearth/tenancy";
import { ManualClock } from "@hearth/testing";

import { testAuth, testToken } from "../test/support/index.ts";

function setUp() {
  const clock = new ManualClock();
  const { logger, events } = memoryLogger();
  const { auth } = testAuth({ tokens: { viewer: { roles: ["read"] } } }, { clock, logger });
  const reject = (role: Role, remoteAddress = "10.0.0.1", headers = {}): void => {
    const caller = new Caller(
      { headers, remoteAddress },
      { multitenancyEnabled: true, identify: auth.identify },
    );
    expect(() => auth.admit(caller, { action: "POST /x", role })).toThrow(/token/u);
  };
  return { clock, events, auth, reject };
}

describe("rejections", () => {
  it("are logged at a limited rate, and the next line counts those that were left out", async () => {
    const { clock, events, reject } = setUp();
    for (let i = 0; i < 100; i++) reject("read");
    await clock.advance(1000);
    reject("read");
    expect(events).toHaveLength(61);
    expect(events.at(-1)?.fields).toMatchObject({
      address: "10.0.0.1",
      outcome: "no_credentials",
      skipped: 40,
    });
  });

  it("of a token are logged during a flood of others, with the tenant that it tried", () => {
    const { events, reject } = setUp();
    for (let i = 0; i < 100; i++) reject("read");
    reject("delete", undefined, {
      authorization: `Bearer ${testToken("viewer")}`,
      [TENANT_HEADER]: "secret",
    });
    expect(events.at(-1)?.fields).toMatchObject({ identity: "token:viewer", tenants: "secret" });
  });

  it("never repeat a token, whichever header it is in", () => {
    const { events, auth, reject } = setUp();
    const token = testToken("viewer");
    reject("write", undefined, {
      authorization: `Bearer ${token}`,
      "user-agent": token,
      "x-forwarded-for": token,
    });
    expect(JSON.stringify([events, auth.rejectedPushes.list()])).not.toContain(token.slice(0, 20));
  });

  it("of pushes are listed by sender for an hour", async () => {
    const { clock, auth, reject } = setUp();
    reject("write");
    reject("read", "10.0.0.2");
    reject("write", "10.0.0.3", { authorization: `Bearer ${testToken("viewer")}`, "user-agent": "sdk" });
    reject("write");
    expect(auth.rejectedPushes.list()).toMatchObject([
      { reason: "no_credentials", address: "10.0.0.1", count: 2 },
      { reason: "missing_role", address: "10.0.0.3", count: 1, tokenName: "viewer", userAgent: "sdk" },
    ]);
    await clock.advance(3_600_000);
    expect(auth.rejectedPushes.list()).toEqual([]);
  });

  it("of pushes tell the senders behind one proxy apart", () => {
    const { auth, reject } = setUp();
    for (const sender of ["10.1.0.1", "10.1.0.2"]) reject("write", "10.0.0.1", { "x-forwarded-for": sender });
    expect(auth.rejectedPushes.list().map(({ forwardedFor }) => forwardedFor)).toEqual([
      "10.1.0.2",
      "10.1.0.1",
    ]);
  });

  it("of pushes take bounded memory", () => {
    const { auth, reject } = setUp();
    for (let i = 0; i < 150; i++) reject("write", `10.0.0.${i}`, { "user-agent": "x".repeat(10_000) });
    expect(auth.rejectedPushes.list()).toHaveLength(100);
    expect(JSON.stringify(auth.rejectedPushes.list()).length).toBeLessThan(30_000);
  });
});
