import {
  encodeTotals,
  indexFunctions,
  indexNodes,
  type NodeIndex,
  OriginCache,
  type PairRules,
  rememberingParser,
  sumFunctions,
  totalsOf,
  TotalsSum,
} from "@hearth/analysis";
import type { TotalsQuery } from "@hearth/proto/hearth/query/v1";
import { roughValues } from "@hearth/tree";
import type { PartialFunctionTree } from "./tree-views.ts";

/** Sums partial trees by service, function and call pair. See `TotalsQuery` in `query.proto`. */
export class ServiceTotals {
  readonly #query: TotalsQuery;
  readonly #rules: ReadonlyMap<string, PairRules>;
  readonly #parse = rememberingParser();
  readonly #services = new Map<string, { readonly origins: OriginCache; readonly sum: TotalsSum }>();

  constructor(query: TotalsQuery) {
    this.#query = query;
    this.#rules = new Map(
      Object.entries(query.pairRules).map(([service, json]) => [service, JSON.parse(json) as PairRules]),
    );
  }

  add(partial: PartialFunctionTree, service: string): void {
    const { prefixes, search } = this.#query;
    const tree = { ...partial, self: roughValues(partial.self) };
    let index: NodeIndex | undefined;
    if (!this.#services.has(service)) {
      const { guess, usesLeaves } =
        this.#rules.get(service) ?? (index = indexFunctions(tree, { prefixes, search }, this.#parse));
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
