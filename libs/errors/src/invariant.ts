/**
 * Thrown when a bug has put the program into a state that should be impossible. Execution must
 * stop, because failing is better than returning a wrong result.
 */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/**
 * Asserts a condition that always holds unless there is a bug.
 *
 * @throws {InvariantError} if `condition` is falsy.
 */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

/**
 * Asserts that a `switch` over a union type is exhaustive. Call it in the `default` branch to turn
 * any unhandled variant into a compile error.
 */
export function assertNever(value: never): never {
  throw new InvariantError(`unexpected variant: ${JSON.stringify(value)}`);
}
