import type { Clock } from "./clock.ts";
import type { Random } from "./random.ts";

/** Crockford's base 32, which omits I, L, O and U. */
const ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const ULID_PATTERN = /^[0-7][0-9A-HJKMNP-TV-Z]{25}$/;
const MAX_AHEAD_MS = 60_000;

/** Whether `text` is a ULID in canonical upper case. */
export function isUlid(text: string): boolean {
  return ULID_PATTERN.test(text);
}

/** Returns the time contained in a valid ULID, in Unix milliseconds. */
export function ulidTimeMs(ulid: string): number {
  return base32Value(ulid, 10);
}

/** Returns the number that the first `count` digits of a part of a ULID stand for. */
export function base32Value(digits: string, count = digits.length): number {
  let value = 0;
  for (let i = 0; i < count; i++) value = value * 32 + ALPHABET.indexOf(digits.charAt(i));
  return value;
}

/**
 * Builds a ULID from a timestamp and 80 bits supplied by the caller. The same arguments always
 * produce the same ID.
 *
 * @param timeMs - the time in whole Unix milliseconds, which must be below 2^48.
 * @param bits - the 10 bytes to use as the random part, most significant first.
 */
export function ulidFrom(timeMs: number, bits: Uint8Array): string {
  let rest = bits.reduce((value, byte) => value * 256n + BigInt(byte), 0n);
  let text = "";
  for (let i = 0; i < 16; i++) {
    text = ALPHABET.charAt(Number(rest % 32n)) + text;
    rest /= 32n;
  }
  return encodeTime(timeMs) + text;
}

/**
 * Generates ULIDs, which consist of a 48-bit timestamp in Unix milliseconds and 80 random bits. IDs
 * from the same factory are strictly increasing, unless the clock goes back by more than a minute.
 * They then go back with it, because the age of a stored object is read from the time in its ID.
 * Source: https://github.com/ulid/spec.
 */
export class UlidFactory {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #isConsecutive: boolean;
  #lastMs = -1;
  /** The random part of the most recent ULID, as 16 base-32 digits. */
  readonly #digits = new Uint8Array(16);

  /**
   * @param options.isConsecutive - whether the random part is drawn only once, and then counts up.
   *   Such IDs can be stored as ranges, but also be guessed.
   */
  constructor(deps: { clock: Clock; random: Random }, { isConsecutive = false } = {}) {
    this.#isConsecutive = isConsecutive;
    this.#clock = deps.clock;
    this.#random = deps.random;
  }

  next(): string {
    const nowMs = this.#clock.nowMs();
    if (nowMs > this.#lastMs || nowMs < this.#lastMs - MAX_AHEAD_MS) {
      if (this.#isConsecutive && this.#lastMs >= 0) this.#increment();
      else this.#draw();
      this.#lastMs = nowMs;
    } else if (!this.#increment()) {
      this.#lastMs++;
    }
    return encodeTime(this.#lastMs) + Array.from(this.#digits, (digit) => ALPHABET.charAt(digit)).join("");
  }

  #draw(): void {
    this.#random.fill(this.#digits);
    for (let i = 0; i < 16; i++) this.#digits[i]! &= 31;
  }

  /** Increments the random part. Returns false if it wrapped around to zero. */
  #increment(): boolean {
    for (let i = 15; i >= 0; i--) {
      if (this.#digits[i]! < 31) {
        this.#digits[i]!++;
        return true;
      }
      this.#digits[i] = 0;
    }
    return false;
  }
}

function encodeTime(timeMs: number): string {
  let rest = timeMs;
  let text = "";
  for (let i = 0; i < 10; i++) {
    text = ALPHABET.charAt(rest % 32) + text;
    rest = Math.floor(rest / 32);
  }
  return text;
}
