import { findOrigins } from "../names/own-code.ts";
import type { WeightedCallTree } from "../weighted-call-tree.ts";
import { indexNodes, sumFunctions } from "./function-index.ts";
import {
  type FunctionTotals,
  OriginCache,
  ownValues,
  type PairRules,
  totalsOf,
  TotalsSum,
} from "./function-totals.ts";
import { rememberingParser } from "./split-tree.ts";
import { encodeTotals } from "./totals-codec.ts";

interface TotalsQuery {
  readonly search: string;
  readonly forRanking: boolean;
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
    const index = indexNodes(tree, found, this.#query.search);
    const totals = totalsOf(index, sumFunctions(index, tree.self));
    const sum = known?.sum ?? new TotalsSum();
    sum.add(this.#query.forRanking ? withoutCallees(totals) : totals);
    this.#services.set(service, {
      origins: cache ?? new OriginCache({ guess: found.guess, usesLeaves: index.usesLeaves }),
      sum,
    });
  }

  /** Returns these fields of `TreeReport` in `query.proto`. */
  report(): { totals: Uint8Array; pairRules: string } {
    const totals = encodeTotals(Array.from(this.#services, ([service, { sum }]) => [service, sum]));
    return { totals, pairRules: JSON.stringify(this.#services.get("")?.origins.rules) ?? "" };
  }
}

/** Call pairs are most of a report, and a ranking needs only their sum for each caller. */
function withoutCallees(all: FunctionTotals): FunctionTotals {
  const own = ownValues(all);
  const calls = all.functions
    .filter(({ name }) => own.has(name))
    .map(({ name, owner }) => ({ caller: name, callee: "", owner, value: own.get(name)! }));
  return { ...all, calls };
}
