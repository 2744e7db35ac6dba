import type { OtlpLimits } from "../export/otlp-export.ts";
import { malformedJson } from "./json-values.ts";

/** Enforces size limits while an export is being decoded. */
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
   * Counts one element of an index list, such as a location in a stack. Throws if the export has
   * too many such elements in total.
   */
  countListed(): void {
    if (++this.#listedCount > this.#limits.maxListedCount) throw malformedJson("its lists are too long");
  }
}
