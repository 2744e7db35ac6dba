import type { ParseOptions } from "../parsed/parsed-profile.ts";

/** Counts the recoverable defects of a file, so that each kind causes only one warning. */
export class Defects {
  readonly #format: string;
  readonly #positionName: string;
  readonly #byProblem = new Map<
    string,
    { count: number; readonly firstPosition: number; readonly kind: "loss" | undefined }
  >();

  /** `positionName` says what positions count, such as `line`. */
  constructor({ format, positionName }: { format: string; positionName: string }) {
    this.#format = format;
    this.#positionName = positionName;
  }

  /**
   * Records one occurrence. `problem` must not contain text from the file. The kind `loss` means
   * that a part of the file was lost, and not just a few frames.
   */
  add(problem: string, position: number, kind?: "loss"): void {
    const known = this.#byProblem.get(problem);
    if (known === undefined) this.#byProblem.set(problem, { count: 1, firstPosition: position, kind });
    else known.count++;
  }

  report({ warn }: ParseOptions): void {
    for (const [problem, { count, firstPosition, kind }] of this.#byProblem)
      warn?.(
        `${this.#format}: ${problem}: count=${count} first_${this.#positionName}=${firstPosition}`,
        kind,
      );
  }
}
