import type { IncomingHttpHeaders } from "node:http";

import type { Clock } from "@hearth/runtime";
import type { Identity } from "@hearth/tenancy";
import { parseCookie } from "cookie";

import type { Secrets } from "./secrets/secrets.ts";
import { decodeSession, type Session, SESSION_COOKIE } from "./secrets/session.ts";
import type { AuthFile } from "./tokens/auth-file.ts";
import { hashToken } from "./tokens/token.ts";

export interface AuthenticatorDeps {
  readonly file: { readonly current: AuthFile };
  readonly secrets: { readonly current: Secrets };
  readonly clock: Pick<Clock, "nowMs">;
}

const INVALID_SESSION: Identity = {
  type: "user",
  name: "",
  sentAs: "cookie",
  grants: [],
  problem: "invalid_session",
};

/** Turns credentials into an identity. A token costs one hash and one lookup. */
export class Authenticator {
  /** When this process last accepted each token hash. Only hashes in `-auth.file` get an entry. */
  readonly lastUsesUnixMs: Map<string, number> = new Map();
  readonly #deps: AuthenticatorDeps;

  constructor(deps: AuthenticatorDeps) {
    this.#deps = deps;
  }

  /** Invalid credentials are not treated as missing, so they never get anonymous rights. */
  identify({ authorization, cookie }: IncomingHttpHeaders): Identity {
    if (authorization) {
      const { token, sentAs } = tokenIn(authorization);
      return this.#identifyToken(token === "" ? "" : hashToken(token), sentAs);
    }
    const sealed = cookie === undefined ? undefined : parseCookie(cookie)[SESSION_COOKIE];
    if (sealed) {
      const session = decodeSession(sealed, this.#deps.secrets.current);
      return session ? this.identifySession(session) : INVALID_SESSION;
    }
    const { anonymous } = this.#deps.file.current;
    return { type: "anonymous", name: "", sentAs: "nothing", grants: anonymous ? [anonymous] : [] };
  }

  identifySession(session: Session): Identity {
    if (session.expiresUnixMs <= this.#deps.clock.nowMs()) return INVALID_SESSION;
    if (session.type === "token") return this.#identifyToken(session.sha256, "cookie");
    const { groups } = this.#deps.file.current;
    const grants = session.groups.flatMap((name) => groups.get(name) ?? []);
    return { type: "user", userId: session.userId, name: session.name, sentAs: "cookie", grants };
  }

  #identifyToken(sha256: string, sentAs: Identity["sentAs"]): Identity {
    // The time that the lookup takes could only tell an attacker about hashes, which are no secret.
    const entry = this.#deps.file.current.tokensByHash.get(sha256);
    if (!entry) return { type: "token", name: "", sentAs, grants: [], problem: "invalid_token" };
    const nowMs = this.#deps.clock.nowMs();
    const { name, grant, expiresUnixMs } = entry;
    if (expiresUnixMs <= nowMs) return { type: "token", name, sentAs, grants: [], problem: "expired_token" };
    this.lastUsesUnixMs.set(sha256, nowMs);
    return { type: "token", name, sentAs, grants: [grant] };
  }
}

interface SentToken {
  readonly sentAs: "bearer" | "basic";
  /** Empty if the header has no token in a form that we know. */
  readonly token: string;
}

/**
 * Takes the token from an `Authorization` header. Some SDKs can send only Basic authentication, so
 * its password counts too. The user name is ignored.
 */
function tokenIn(header: string): SentToken {
  const schemeEnd = header.indexOf(" ");
  const scheme = header.slice(0, Math.max(schemeEnd, 0)).toLowerCase();
  const value = header.slice(schemeEnd + 1).trim();
  if (scheme === "bearer") return { sentAs: "bearer", token: value };
  const pair = scheme === "basic" ? Buffer.from(value, "base64").toString() : "";
  const colon = pair.indexOf(":");
  return { sentAs: "basic", token: colon < 0 ? "" : pair.slice(colon + 1) };
}
