import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { ManualClock } from "@hearth/testing";

import { encodeSession, hashToken, Secrets, type Session, SESSION_COOKIE } from "./index.ts";
import { decodeSession } from "./secrets/session.ts";
import { testAuth, type TestAuthFile, testToken } from "../test/support/index.ts";

const FILE: TestAuthFile = {
  tokens: { agent: { roles: ["write"] }, old: { roles: ["write"], expires: "2026-01-01" } },
  groups: { shop: { tenants: ["shop"], roles: ["edit"] }, ads: { tenants: ["ads"], roles: ["read"] } },
  anonymous: { roles: ["read"] },
};
const TOKEN = testToken("agent");
const basic = (pair: string): string => `Basic ${btoa(pair)}`;

function setUp() {
  const clock = new ManualClock();
  const { auth, replace } = testAuth(FILE, { clock });
  const expiresUnixMs = clock.nowMs() + 1000;
  const cookieOf = (session: Session, secrets = auth.secrets.current): string =>
    `other=1; ${SESSION_COOKIE}=${encodeSession(session, secrets, seededRandom(1))}`;
  return {
    clock,
    auth,
    replace,
    cookieOf,
    session: { type: "token", sha256: hashToken(TOKEN), expiresUnixMs } as const,
  };
}

describe("an Authorization header", () => {
  it.each([
    [`Bearer ${TOKEN}`, "bearer"],
    [`bearer  ${TOKEN}`, "bearer"],
    [basic(`anybody:${TOKEN}`), "basic"],
    [basic(`:${TOKEN}`), "basic"],
  ])("is accepted as %s", (authorization, sentAs) => {
    const identity = setUp().auth.identify({ authorization });
    expect(identity).toEqual({ type: "token", name: "agent", sentAs, grants: [expect.anything()] });
  });

  it.each([
    ["Bearer wrong", "invalid_token"],
    ["Bearer", "invalid_token"],
    [TOKEN, "invalid_token"],
    [`Digest ${TOKEN}`, "invalid_token"],
    [`Bearer ${hashToken(TOKEN)}`, "invalid_token"],
    [basic(`${TOKEN}:`), "invalid_token"],
    [basic(TOKEN), "invalid_token"],
    [`Bearer ${testToken("old")}`, "expired_token"],
  ])("gets no rights, not even anonymous ones or a cookie's, as %s", (authorization, problem) => {
    const { auth, cookieOf, session } = setUp();
    expect(auth.identify({ authorization, cookie: cookieOf(session) })).toMatchObject({
      problem,
      grants: [],
    });
  });
});

describe("a session", () => {
  it("has the current rights of its token", () => {
    const { auth, replace, cookieOf, session } = setUp();
    const headers = { cookie: cookieOf(session) };
    expect(auth.identify(headers)).toMatchObject({
      name: "agent",
      sentAs: "cookie",
      grants: [{ roles: new Set(["write"]) }],
    });
    replace({ tokens: { agent: { roles: ["read"] } } });
    expect(auth.identify(headers).grants).toMatchObject([{ roles: new Set(["read"]) }]);
    replace({});
    expect(auth.identify(headers)).toMatchObject({ problem: "invalid_token", grants: [] });
  });

  it("has one grant for each of a user's groups that the file knows", () => {
    const { auth, cookieOf, session } = setUp();
    const cookie = cookieOf({
      ...session,
      type: "user",
      userId: "i#1",
      name: "ann",
      groups: ["shop", "ads", "chess"],
    });
    expect(auth.identify({ cookie }).grants.map(({ tenants }) => tenants)).toEqual([
      new Set(["shop"]),
      new Set(["ads"]),
    ]);
  });

  it("ends when its time is over", async () => {
    const { auth, clock, cookieOf, session } = setUp();
    await clock.advance(1000);
    expect(auth.identify({ cookie: cookieOf(session) }).problem).toBe("invalid_session");
  });

  it("is rejected if another secret sealed it, or if any bit has changed", () => {
    const { auth, cookieOf, session } = setUp();
    const sealed = Buffer.from(encodeSession(session, auth.secrets.current, seededRandom(1)), "base64url");
    const changed = Array.from(sealed, (byte, i) =>
      Buffer.from(sealed.with(i, byte ^ 1)).toString("base64url"),
    );
    const cookies = [
      cookieOf(session, new Secrets(["another"])),
      ...[...changed, "x", "%"].map((value) => `${SESSION_COOKIE}=${value}`),
    ];
    expect(new Set(cookies.map((cookie) => auth.identify({ cookie }).problem))).toEqual(
      new Set(["invalid_session"]),
    );
  });

  it("survives a rotation for as long as its secret is listed", () => {
    const { session } = setUp();
    const value = encodeSession(session, new Secrets(["old", "new"]), seededRandom(1));
    expect(decodeSession(value, new Secrets(["new", "old"]))).toEqual(session);
    expect(decodeSession(value, new Secrets(["new"]))).toBeUndefined();
  });
});
