/** Seals values that a browser keeps for us, so that it can neither read nor change them. */
import { createCipheriv, createDecipheriv } from "node:crypto";

import type { Random } from "@hearth/runtime";

const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Encrypts `value` as JSON under a 256-bit key. Returns the nonce, the ciphertext and the tag. */
export function seal(value: unknown, key: Uint8Array, random: Pick<Random, "fill">): Buffer {
  const nonce = random.fill(new Uint8Array(NONCE_BYTES));
  const cipher = createCipheriv(CIPHER, key, nonce);
  return Buffer.concat([nonce, cipher.update(JSON.stringify(value)), cipher.final(), cipher.getAuthTag()]);
}

/** Returns the value that {@link seal} was given, or undefined if none of the keys sealed it. */
export function unseal(sealed: Uint8Array, keys: readonly Uint8Array[]): unknown {
  if (sealed.length <= NONCE_BYTES + TAG_BYTES) return undefined;
  for (const key of keys) {
    const cipher = createDecipheriv(CIPHER, key, sealed.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    cipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    try {
      const json = Buffer.concat([cipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]);
      return JSON.parse(json.toString());
    } catch {
      // Another key may fit.
    }
  }
  return undefined;
}
