import { findOrigins } from "../names/own-code.ts";
import type { WeightedCallTree } from "../weighted-call-tree.ts";
import { OriginCache, type PairRules, TotalsSum } from "./function-totals.ts";
import { measureTotals } from "./measure-totals.ts";
import { rememberingParser } from "./split-tree.ts";
import { encodeTotals } from "./totals-codec.ts";

interface TotalsQuery extends Readonly<Record<"search" | "measure", string>> {
  /** Each service's `PairRules` as JSON, which decide the caller and callee that get a stack. */
  readonly pairRules: Readonly<Record<string, string>>;
  /** The name or path prefixes that mark own code, for the services without `pairRules`. */
  readonly prefixes: readonly string[];
}

/** Sums partial trees by service, function and call pair. See `TotalsQuery` in `query.proto`. */
export class ServiceSums {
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

  add(tree: WeightedCallTree, service: string): void {
    const known = this.#services.get(service);
    const given = this.#rules.get(service);
    const cache = known?.origins ?? (given && new OriginCache(given));
    const found = cache?.of(tree, this.#parse) ?? findOrigins(tree, this.#query.prefixes, this.#parse);
    const { totals, usesLeaves } = measureTotals(tree, found, this.#query);
    const sum = known?.sum ?? new TotalsSum();
    sum.add(totals);
    this.#services.set(service, {
      origins: cache ?? new OriginCache({ guess: found.guess, usesLeaves }),
      sum,
    });
  }

  /** Returns these fields of `TreeReport` in `query.proto`. */
  report(): { totals: Uint8Array; pairRules: string } {
    const totals = encodeTotals(Array.from(this.#services, ([service, { sum }]) => [service, sum]));
    return { totals, pairRules: JSON.stringify(this.#services.get("")?.origins.rules) ?? "" };
  }
}
