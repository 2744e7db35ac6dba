/**
 * A browser's session lives in a sealed (encrypted and authenticated) cookie, so that any process
 * with the shared secret accepts it. It says only who has signed in. Rights are looked up for each
 * request, so changes to `-auth.file` apply at once.
 */
import type { Random } from "@hearth/runtime";

import { seal, type Secrets, unseal } from "./secrets.ts";

export const SESSION_COOKIE = "hearth_session";

export type Session = { readonly expiresUnixMs: number } & (
  | { readonly type: "token"; readonly sha256: string }
  | {
      readonly type: "user";
      readonly userId: string;
      readonly name: string;
      readonly groups: readonly string[];
    }
);

/** Returns the value of the session cookie. */
export function encodeSession(session: Session, secrets: Secrets, random: Pick<Random, "fill">): string {
  return seal(session, secrets.keysFor("session cookie")[0]!, random).toString("base64url");
}

/** Returns undefined if the value is forged or was sealed with a secret that has been removed. */
export function decodeSession(value: string, secrets: Secrets): Session | undefined {
  return unseal(Buffer.from(value, "base64url"), secrets.keysFor("session cookie")) as Session | undefined;
}
