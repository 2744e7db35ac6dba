import { hash } from "node:crypto";

import type { Random } from "@hearth/runtime";

/** The prefix lets people and secret scanners recognize a token. */
const PREFIX = "hearth_";
const RANDOM_BYTES = 32;

/** Creates a token. It has only letters, digits and `_`, so it needs no quoting anywhere. */
export function newToken(random: Pick<Random, "fill">): string {
  return PREFIX + Buffer.from(random.fill(new Uint8Array(RANDOM_BYTES))).toString("hex");
}

/**
 * Returns the SHA-256 of a token in hexadecimal. Unlike passwords, random tokens cannot be guessed,
 * so they need neither a salt nor a slow hash.
 */
export function hashToken(token: string): string {
  return hash("sha256", token);
}

/**
 * Returns the start of a hash, for metrics and lists. A named token has several hashes while its
 * secret is being rotated, and this tells them apart.
 */
export function shortHash(sha256: string): string {
  return sha256.slice(0, 8);
}

/** Hides anything that looks like a token, in text that a person or a client has provided. */
export function maskTokens(text: string): string {
  return text.replaceAll(/hearth_[\w-]{16,}/gu, `${PREFIX}…`);
}
