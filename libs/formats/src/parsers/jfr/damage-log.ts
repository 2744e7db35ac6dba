import { FormatError } from "../../parsed/format-error.ts";
import { DamageError } from "./chunk-reader.ts";

/** We give up on a recording with more damaged places than this, since each one costs time. */
const MAX_DAMAGE_COUNT = 20;

/** Limits the effect of damage to the part of the recording in which it occurs. */
export class DamageLog {
  first: DamageError | undefined;
  count = 0;

  /**
   * Runs `read`, and records any damage that stops it.
   *
   * @throws {FormatError} if the recording is damaged in too many places.
   */
  contain(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof DamageError)) throw error;
      this.first ??= error;
      if (++this.count > MAX_DAMAGE_COUNT)
        throw new FormatError(`${this.first.message}; gave up after ${MAX_DAMAGE_COUNT} more such problems`);
    }
  }
}
