import { InvalidArgumentError, shorten } from "@hearth/errors";

/**
 * The last sequence number that a client has seen from each distributor's log of pushes, keyed by
 * the log's ID. A time would not work as a cursor, because the clocks of distributors differ.
 */
export type Cursor = ReadonlyMap<string, bigint>;

const MAX_LOGS = 1000;

export function encodeCursor(cursor: Cursor): string {
  return Array.from(cursor, ([logId, sequence]) => `${logId}-${sequence}`)
    .slice(-MAX_LOGS)
    .join(".");
}

/**
 * Decodes a cursor. The empty string is the cursor of a client that has seen nothing.
 *
 * @throws {InvalidArgumentError} if the text is not a cursor.
 */
export function decodeCursor(text: string): Cursor {
  const cursor = new Map<string, bigint>();
  for (const part of text === "" ? [] : text.split(".", MAX_LOGS)) {
    const [, logId, sequence] = /^([a-z\d]{1,16})-(\d{1,16})$/u.exec(part) ?? [];
    if (logId === undefined || sequence === undefined)
      throw new InvalidArgumentError(
        `invalid cursor: ${shorten(text)}; send the cursor of an earlier response, or none`,
      );
    cursor.set(logId, BigInt(sequence));
  }
  return cursor;
}
