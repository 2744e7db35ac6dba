/**
 * How a network link behaves while it is cut. With `refused`, the sender's connections are reset.
 * With `silent`, the sender gets no response, and its data is held back until the link is restored.
 */
export type CutKind = "refused" | "silent";

/**
 * Tracks which network links between nodes have been cut. Each direction is cut separately, so a
 * node may be able to send but not receive.
 */
export class Partition {
  readonly #cuts = new Map<string, CutKind>();

  /**
   * Blocks traffic in one direction, where `from` is the sending node and `to` is the receiving
   * node.
   */
  cut(from: string, to: string, kind: CutKind): void {
    this.#cuts.set(`${from}>${to}`, kind);
  }

  heal(): void {
    this.#cuts.clear();
  }

  /**
   * Returns the kind of fault on the link from one node to another, or undefined if the link is
   * working.
   */
  between(from: string, to: string): CutKind | undefined {
    return this.#cuts.get(`${from}>${to}`);
  }

  /**
   * Returns how to block a connection from an unidentified sender, or undefined to let the
   * connection through. It is blocked only if every possible sender is blocked.
   */
  forUnknownSender(others: readonly string[], to: string): CutKind | undefined {
    const kinds = others.map((from) => this.between(from, to));
    return kinds.includes(undefined) ? undefined : kinds[0];
  }
}
