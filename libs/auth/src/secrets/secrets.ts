import { createCipheriv, createDecipheriv, hkdfSync } from "node:crypto";

import { FailedPreconditionError } from "@hearth/errors";
import type { Random } from "@hearth/runtime";

/** Each purpose has keys of its own, so that a value made for one is useless for the others. */
export type KeyPurpose = "session cookie" | "sign-in cookie" | "internal token";

const MIN_SECRET_LENGTH = 32;
const MAX_SECRETS = 8;
const KEY_BYTES = 32;

/**
 * The secrets that all processes share. New cookies and internal tokens use the first secret, and
 * those made with any of the secrets are accepted.
 */
export class Secrets {
  readonly #secrets: readonly string[];
  readonly #keys = new Map<KeyPurpose, readonly Buffer[]>();

  /**
   * Reads the file of `-auth.secret-file`, which has one secret per line.
   *
   * @throws {FailedPreconditionError} if it is invalid. The message contains no secret.
   */
  static parse(fileName: string, text: string): Secrets {
    const secrets = text.split("\n").flatMap((line) => line.trim() || []);
    if (
      secrets.length > 0 &&
      secrets.length <= MAX_SECRETS &&
      secrets.every(({ length }) => length >= MIN_SECRET_LENGTH)
    )
      return new Secrets(secrets);
    throw new FailedPreconditionError(
      `-auth.secret-file must have 1 to ${MAX_SECRETS} lines of at least ${MIN_SECRET_LENGTH} random characters: ` +
        `${JSON.stringify(fileName)}; create one with "openssl rand -hex 32"`,
    );
  }

  constructor(secrets: readonly string[]) {
    this.#secrets = secrets;
  }

  /** Derives a 256-bit key from each secret with HKDF (RFC 5869), in the order of the secrets. */
  keysFor(purpose: KeyPurpose): readonly Buffer[] {
    const keys =
      this.#keys.get(purpose) ??
      this.#secrets.map((secret) =>
        Buffer.from(hkdfSync("sha256", secret, "", `hearth ${purpose}`, KEY_BYTES)),
      );
    this.#keys.set(purpose, keys);
    return keys;
  }
}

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
