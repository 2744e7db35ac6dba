import { FormatError } from "../../parsed/format-error.ts";
import { CorruptionError } from "./chunk-reader.ts";

/** We give up on a recording with more corrupt places than this, since each one costs time. */
const MAX_CORRUPTION_COUNT = 20;

/** Limits the effect of corruption to the part of the recording in which it occurs. */
export class CorruptionLog {
  first: CorruptionError | undefined;
  count = 0;

  /**
   * Runs `read`, and records any corruption that stops it.
   *
   * @throws {FormatError} if the recording is corrupt in too many places.
   */
  tryRead(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      this.first ??= error;
      if (++this.count > MAX_CORRUPTION_COUNT)
        throw new FormatError(
          `${this.first.message}; gave up after ${MAX_CORRUPTION_COUNT} more such problems`,
        );
    }
  }
}
