/**
 * How the sender notices the cut: its connections are closed, or there is no response and the data
 * is delivered once the cut ends.
 */
export type CutKind = "refused" | "silent";

/**
 * Blocked connections between nodes. They are directed, so a node may be able to send but not to
 * receive.
 */
export class Partition {
  readonly #cuts = new Map<string, CutKind>();

  /** Blocks what `from` sends to `to`. */
  cut(from: string, to: string, kind: CutKind): void {
    this.#cuts.set(`${from}>${to}`, kind);
  }

  heal(): void {
    this.#cuts.clear();
  }

  /** @returns undefined if the connection is not blocked. */
  between(from: string, to: string): CutKind | undefined {
    return this.#cuts.get(`${from}>${to}`);
  }

  /**
   * Returns the cut that applies to an unknown sender. Its data is blocked only if every possible
   * sender is blocked.
   */
  forUnknownSender(others: readonly string[], to: string): CutKind | undefined {
    const kinds = others.map((from) => this.between(from, to));
    return kinds.includes(undefined) ? undefined : kinds[0];
  }
}
