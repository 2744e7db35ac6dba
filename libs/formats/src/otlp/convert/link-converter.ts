import type { OtlpLink } from "../export/otlp-export.ts";
import { indexOutOfRange } from "./converted-export.ts";

export const SPAN_ID_BYTES = 8;
export const TRACE_ID_BYTES = 16;

/**
 * Deduplicates an export's span links by giving equal links the same number. Number 0 means that
 * there is no link. A trace or span ID with the wrong length is treated as missing.
 */
export class LinkConverter {
  readonly #numbers: Uint32Array;
  readonly #spanIds: Uint8Array[] = [new Uint8Array(SPAN_ID_BYTES)];
  readonly #traceIds: Uint8Array[] = [new Uint8Array(TRACE_ID_BYTES)];

  constructor(links: readonly OtlpLink[]) {
    const known = new Map([["".padEnd(TRACE_ID_BYTES + SPAN_ID_BYTES, "\u0000"), 0]]);
    this.#numbers = Uint32Array.from(links, ({ traceId, spanId }) => {
      const trace = sized(traceId, TRACE_ID_BYTES);
      const span = sized(spanId, SPAN_ID_BYTES);
      const key = Buffer.concat([trace, span]).toString("latin1");
      const number = known.get(key) ?? this.#spanIds.length;
      if (number === this.#spanIds.length) {
        known.set(key, number);
        this.#spanIds.push(span);
        this.#traceIds.push(trace);
      }
      return number;
    });
    // Link index 0 always means that the sample has no link.
    if (this.#numbers.length > 0) this.#numbers[0] = 0;
  }

  /** The number of distinct span links, including link 0, which means "no link". */
  get count(): number {
    return this.#spanIds.length;
  }

  /**
   * Maps an index in the export's link table to a link number. Identical links share the same
   * number.
   *
   * @throws {RejectedProfile} if the index is out of range.
   */
  number(index: number): number {
    if (index === 0) return 0;
    const number = this.#numbers[index];
    if (number !== undefined) return number;
    throw indexOutOfRange("link", index, { table: "link_table", count: this.#numbers.length });
  }

  spanId(number: number): Uint8Array {
    return this.#spanIds[number]!;
  }

  traceId(number: number): Uint8Array {
    return this.#traceIds[number]!;
  }
}

function sized(id: Uint8Array, sizeBytes: number): Uint8Array {
  return id.length === sizeBytes ? id : new Uint8Array(sizeBytes);
}
