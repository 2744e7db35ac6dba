/**
 * A user's GitHub tokens live in an encrypted cookie, so any frontend can serve any user. Grafana's
 * Profiles Drilldown expects the cookie to be base64-encoded JSON with the fields `metadata` and
 * `expiry`.
 */
import { createHmac } from "node:crypto";
import { seal, unseal } from "@hearth/auth";
import { UnauthenticatedError } from "@hearth/errors";
import type { Random } from "@hearth/runtime";

export const COOKIE_NAME = "pyroscope_git_session";
const COOKIE_VALUE = new RegExp(`(?:^|[;,] ?)${COOKIE_NAME}=([^;,]+)`);
/**
 * The cookie value for a user who has not signed in: "public" in base64. Such users need a cookie
 * too, because Drilldown requests source files only if the cookie exists.
 */
export const ANONYMOUS_SESSION = "cHVibGlj";

export interface Session {
  readonly accessToken: string;
  /** Empty if the GitHub app issues tokens that never expire. */
  readonly refreshToken: string;
  readonly expiresUnixMs: number;
  readonly refreshExpiresUnixMs: number;
}

/** Derives a key per tenant, so that a cookie is useless in any other tenant. */
export function sessionKey(secret: string, tenants: readonly string[]): Uint8Array {
  return createHmac("sha256", secret)
    .update(`session:${tenants.join("|")}`)
    .digest();
}

export function encodeSession(session: Session, key: Uint8Array, random: Random): string {
  const sealed = seal(session, key, random);
  return btoa(JSON.stringify({ metadata: sealed.toString("base64"), expiry: session.expiresUnixMs }));
}

/** Returns the session in a `Cookie` header, or undefined if the user has not signed in. */
export function decodeSession(header: string, key: Uint8Array): Session | undefined {
  const value = COOKIE_VALUE.exec(header)?.[1];
  if (value === undefined || value === ANONYMOUS_SESSION) return undefined;
  const session = unseal(sealedIn(value), [key]);
  if (session) return session as Session;
  throw new UnauthenticatedError(
    `invalid GitHub session: delete the cookie ${COOKIE_NAME} and sign in again`,
  );
}

function sealedIn(cookie: string): Uint8Array {
  try {
    return Buffer.from(String((JSON.parse(atob(cookie)) as { metadata: unknown }).metadata), "base64");
  } catch {
    return new Uint8Array();
  }
}
