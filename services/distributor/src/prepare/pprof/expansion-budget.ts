import type { Labels } from "@hearth/labels";

import { ProfileRejectedError } from "./prepared-profile.ts";

/**
 * The minimum expansion budget, which even the smallest upload gets. It is enough for a profile
 * with two sample types and 16,000 label sets of 800 bytes each.
 */
const MIN_LIMIT_BYTES = 32 * 2 ** 20;
const LIMIT_PER_UPLOADED_BYTE = 10;
/** Approximate size of the labels that describe the profile type of a series. */
const SERIES_OVERHEAD_BYTES = 200;
/**
 * The fixed cost charged for each service in an upload. Every service gets its own dataset (section
 * of a stored block), and even a tiny dataset takes milliseconds to build.
 */
const SERVICE_OVERHEAD_BYTES = 8 * 1024;

/**
 * Limits how much an upload can expand during a single preparation step. An upload contains each
 * string only once, but during preparation we copy the labels into every series and the symbols
 * into every service. The methods throw {@link ProfileRejectedError} once the budget is exceeded.
 */
export class ExpansionBudget {
  #limitBytes: number;
  #sizeBytes = 0;

  /**
   * Creates a budget that scales with the size of the upload.
   *
   * @param uploadBytes - the decompressed size of the upload. Omit it to get the minimum budget.
   */
  constructor(uploadBytes = 0) {
    this.#limitBytes = Math.max(MIN_LIMIT_BYTES, LIMIT_PER_UPLOADED_BYTE * uploadBytes);
  }

  addSeries(labels: Labels, sampleTypeCount = 1): void {
    const textBytes = labels.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
    this.#add(sampleTypeCount * (textBytes + SERIES_OVERHEAD_BYTES));
  }

  addService(encodedBytes: number): void {
    this.#add(encodedBytes + SERVICE_OVERHEAD_BYTES);
  }

  /**
   * Charges one prepared profile against the budget, after raising the limit in proportion to the
   * profile's decompressed size. The limit cannot be set up front, because we only learn that size
   * while preparing the profile.
   */
  addProfile(decompressedBytes: number, batches: readonly { readonly columns: Uint8Array }[]): void {
    this.#limitBytes += LIMIT_PER_UPLOADED_BYTE * decompressedBytes;
    for (const { columns } of batches) this.#add(columns.length);
  }

  #add(sizeBytes: number): void {
    this.#sizeBytes += sizeBytes;
    if (this.#sizeBytes <= this.#limitBytes) return;
    throw new ProfileRejectedError({
      reason: "malformed_profile",
      problem:
        `the upload expands to more than the limit of ${this.#limitBytes} bytes, because labels are stored for each label set ` +
        "and sample type, and symbols for each service",
      remedy: "send fewer or shorter labels, or fewer profiles, sample types or services at once",
    });
  }
}
