import { type FunctionName, type Graph, parseFunctionName } from "@hearth/analysis";

import { originFill, type Palette, type Rgb } from "./colors.ts";

/**
 * Caches the parsed name and the color of each function in a graph. Both are computed on first use,
 * because many functions are too narrow to ever be drawn.
 */
export class FunctionStyles {
  readonly #graph: Pick<Graph, "names" | "owners">;
  readonly #palette: Palette;
  readonly #parsed = new Map<number, FunctionName>();
  /** The fill for each name index. 0 means "not computed yet"; no real fill is black. */
  readonly #fills: Int32Array;

  constructor(graph: Pick<Graph, "names" | "owners">, palette: Palette) {
    this.#graph = graph;
    this.#palette = palette;
    this.#fills = new Int32Array(graph.names.length);
  }

  describe(nameIndex: number): FunctionName {
    let parsed = this.#parsed.get(nameIndex);
    if (!parsed) this.#parsed.set(nameIndex, (parsed = parseFunctionName(this.#graph.names[nameIndex]!)));
    return parsed;
  }

  fill(nameIndex: number): Rgb {
    return (this.#fills[nameIndex] ||= originFill(
      this.#graph.owners[nameIndex]!,
      this.describe(nameIndex).package,
      this.#palette,
    ));
  }
}
