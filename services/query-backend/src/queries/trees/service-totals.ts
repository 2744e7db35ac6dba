import {
  encodeTotals,
  indexFunctions,
  indexNodes,
  OriginCache,
  sumFunctions,
  totalsOf,
  TotalsSum,
  type NodeIndex,
  rememberingParser,
} from "@hearth/analysis";
import { roughValues } from "@hearth/tree";
import type { TotalsQuery } from "../../leaf/leaf-request.ts";
import type { PartialFunctionTree } from "./tree-views.ts";

/** Sums partial trees by service, function and call pair. See `TotalsQuery` in `query.proto`. */
export class ServiceTotals {
  readonly #query: TotalsQuery;
  readonly #parse = rememberingParser();
  readonly #services = new Map<string, { readonly origins: OriginCache; readonly sum: TotalsSum }>();

  constructor(query: TotalsQuery) {
    this.#query = query;
  }

  add(partial: PartialFunctionTree, service: string): void {
    const { rules, prefixes, search } = this.#query;
    const tree = { ...partial, self: roughValues(partial.self) };
    let index: NodeIndex | undefined;
    if (!this.#services.has(service)) {
      const { guess, usesLeaves } =
        rules.get(service) ?? (index = indexFunctions(tree, { prefixes, search }, this.#parse));
      this.#services.set(service, { origins: new OriginCache({ guess, usesLeaves }), sum: new TotalsSum() });
    }
    const { origins, sum } = this.#services.get(service)!;
    index ??= indexNodes(tree, origins.of(tree, this.#parse), search);
    sum.add(totalsOf(index, sumFunctions(index, tree.self)));
  }

  encode(): Uint8Array {
    return encodeTotals(Array.from(this.#services, ([service, { sum }]) => [service, sum]));
  }
}
