import type { OtlpLimits } from "../otlp-export.ts";
import { malformedJson } from "./json-values.ts";

/** Enforces the size limits on an export while it is being decoded. */
export class EntryCounter {
  readonly #limits: OtlpLimits;
  #entryCount = 0;
  #listedCount = 0;

  constructor(limits: OtlpLimits) {
    this.#limits = limits;
  }

  /** Counts one table entry, profile or sample, and throws if the export has too many. */
  countEntry(): void {
    if (++this.#entryCount > this.#limits.maxEntryCount) throw malformedJson("it has too many entries");
  }

  /**
   * Counts one element of an index list, such as a location in a stack, and throws if the export
   * has too many.
   */
  countListed(): void {
    if (++this.#listedCount > this.#limits.maxListedCount) throw malformedJson("its lists are too long");
  }
}
