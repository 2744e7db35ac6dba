import { type FunctionName, type Graph, parseFunctionName } from "@hearth/analysis";

import { ownerFill, type Palette, type Rgb } from "./colors.ts";

/** Parses and colors a graph's functions on first use. Many functions never get a pixel. */
export class FunctionStyles {
  readonly #graph: Pick<Graph, "names" | "owners">;
  readonly #palette: Palette;
  readonly #parsed = new Map<number, FunctionName>();
  /** No fill is black, so 0 means that the fill is not known yet. */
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
    return (this.#fills[nameIndex] ||= ownerFill(
      this.#graph.owners[nameIndex]!,
      this.describe(nameIndex).package,
      this.#palette,
    ));
  }
}
