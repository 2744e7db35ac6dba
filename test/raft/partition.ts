/**
 * How a cut link behaves. With `refused`, the sender's connections are reset. With `silent`, the
 * sender gets no response, and its data is held back until the link is restored.
 */
export type CutKind = "refused" | "silent";

/**
 * Tracks which links between nodes are cut. Each direction is cut separately, so a node may be able
 * to send but not receive.
 */
export class Partition {
  readonly #cuts = new Map<string, CutKind>();

  /** Blocks traffic sent by the node `from` to the node `to`. */
  cut(from: string, to: string, kind: CutKind): void {
    this.#cuts.set(`${from}>${to}`, kind);
  }

  heal(): void {
    this.#cuts.clear();
  }

  /** Returns how the link from one node to another is cut, or undefined if the link is working. */
  between(from: string, to: string): CutKind | undefined {
    return this.#cuts.get(`${from}>${to}`);
  }

  /**
   * Returns the cut to apply to a connection whose sender could not be identified. Such a
   * connection is only blocked if every possible sender is blocked.
   */
  forUnknownSender(others: readonly string[], to: string): CutKind | undefined {
    const kinds = others.map((from) => this.between(from, to));
    return kinds.includes(undefined) ? undefined : kinds[0];
  }
}
