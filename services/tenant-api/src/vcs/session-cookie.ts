/**
 * A user's GitHub tokens live in an encrypted cookie, so any frontend can serve any user. Drilldown
 * expects the cookie to be base64-encoded JSON with the fields `metadata` and `expiry`.
 */
import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import { UnauthenticatedError } from "@hearth/errors";
import type { Random } from "@hearth/runtime";

export const COOKIE_NAME = "pyroscope_git_session";
/**
 * The cookie value for a user who has not signed in: "public" in base64. Such users need a cookie
 * too, because Drilldown requests source files only if the cookie exists.
 */
export const ANONYMOUS_SESSION = "cHVibGlj";

const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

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
  const nonce = random.fill(new Uint8Array(NONCE_BYTES));
  const cipher = createCipheriv(CIPHER, key, nonce);
  const sealed = Buffer.concat([
    nonce,
    cipher.update(JSON.stringify(session)),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
  return btoa(JSON.stringify({ metadata: sealed.toString("base64"), expiry: session.expiresUnixMs }));
}

/** Returns the session in a `Cookie` header, or undefined if the user has not signed in. */
export function decodeSession(header: string, key: Uint8Array): Session | undefined {
  const value = new RegExp(`(?:^|[;,] ?)${COOKIE_NAME}=([^;,]+)`).exec(header)?.[1];
  if (value === undefined || value === ANONYMOUS_SESSION) return undefined;
  try {
    const sealed = Buffer.from(String((JSON.parse(atob(value)) as { metadata: unknown }).metadata), "base64");
    const cipher = createDecipheriv(CIPHER, key, sealed.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    cipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const json = Buffer.concat([cipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]);
    return JSON.parse(json.toString()) as Session;
  } catch {
    throw new UnauthenticatedError(
      `invalid GitHub session: delete the cookie ${COOKIE_NAME} and sign in again`,
    );
  }
}
