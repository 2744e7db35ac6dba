/** A gperftools header's words are 0, 3, version 0, the sampling period in microseconds, and 0. */
export const HEADER_WORDS = 5;
export const PERIOD_WORD = 3;

/** A file viewed as machine words. */
export interface Words {
  readonly count: number;
  readonly wordBytes: number;
  at(index: number): bigint;
}

/** Infers the word size and byte order from the header. Returns undefined if there is no header. */
export function openWords(bytes: Uint8Array): Words | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return [8, 4].flatMap((size) => [wordsOf(view, size, true), wordsOf(view, size, false)]).find(hasHeader);
}

function wordsOf(view: DataView, wordBytes: number, littleEndian: boolean): Words {
  return {
    count: Math.floor(view.byteLength / wordBytes),
    wordBytes,
    at: (index) =>
      wordBytes === 8
        ? view.getBigUint64(index * 8, littleEndian)
        : BigInt(view.getUint32(index * 4, littleEndian)),
  };
}

function hasHeader(words: Words): boolean {
  return words.count >= HEADER_WORDS && words.at(0) === 0n && words.at(1) === 3n && words.at(2) === 0n;
}
