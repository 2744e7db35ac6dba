import { MalformedProfileError } from "@hearth/errors";
import { scaledLimit } from "@hearth/runtime/scaled-limit";

/**
 * Thrown when a file cannot be read. Parsers create messages that start with the format's name and
 * say where the problem is. What the sender should do goes into the second argument.
 */
export class FormatError extends MalformedProfileError {}

/** The maximum number of entries in any one table. This bounds the memory that a parser uses. */
export const MAX_TABLE_ENTRIES = scaledLimit(1 << 23);

/** Creates the error for a table that has reached {@link MAX_TABLE_ENTRIES}. */
export function tooMany(entries: string): FormatError {
  return new FormatError(
    `profile has too many ${entries}: limit=${MAX_TABLE_ENTRIES} (follows -memory-limit)`,
    "record for a shorter time",
  );
}
