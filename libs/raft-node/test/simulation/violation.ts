/** Thrown when a simulation detects that an invariant has been violated. */
export class Violation extends Error {
  override readonly name = "Violation";
  /** The short name of the violated invariant, such as `I1`. */
  readonly invariant: string;

  constructor(invariant: string, message: string) {
    super(`${invariant}: ${message}`);
    this.invariant = invariant;
  }
}
