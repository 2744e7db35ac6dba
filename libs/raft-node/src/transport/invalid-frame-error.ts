import { InvalidArgumentError } from "@hearth/errors";

/**
 * Thrown when another node sends an invalid request. Such a request indicates that the sender is
 * faulty or runs an incompatible version, and is rejected in its entirety.
 */
export class InvalidFrameError extends InvalidArgumentError {
  /** Path of the invalid field, such as `messages[3].append.prev.term`. */
  readonly field: string;

  constructor(field: string, problem: string, options?: ErrorOptions) {
    super(`invalid request from another metastore node: field=${field} problem=${problem}`, options);
    this.field = field;
  }
}

/**
 * Converts a 64-bit field of a request to a number.
 *
 * @throws {InvalidFrameError} unless `0 <= value < 2^53`.
 */
export function safeInteger(field: string, value: bigint): number {
  if (value < 0n || value > BigInt(Number.MAX_SAFE_INTEGER)) {
    throw new InvalidFrameError(field, `${value} is out of range`);
  }
  return Number(value);
}

/**
 * Returns the value of a required field.
 *
 * @throws {InvalidFrameError} if the value is missing.
 */
export function required<T>(field: string, value: T | undefined): T {
  if (value === undefined) throw new InvalidFrameError(field, "missing");
  return value;
}
