/*
 * Profiles don't count calls, so a function that runs more often looks like one that became slower.
 * But if one kind of request arrives more often, everything under its handler grows together.
 * If a function below a handler grows alone, traffic cannot be the cause, since the handler's other
 * code would have grown too. A *cost center* is the piece of code under test, usually one of the
 * service's own functions with the library code that it calls. `a` is a cost before the change, `b`
 * the cost after it, and `load` the factor by which the service's amount of work has changed.
 */
import { largest, sum } from "@hearth/analysis/statistics";

import { MIN_CHANGE, MIN_TRUNK_SHARE, MIN_WHOLE_SHARE } from "../thresholds.ts";
import { RUNTIME, costCentersByNode } from "./attribution.ts";
import { CallSums, gainOf, masked } from "./call-sums.ts";
import { mapSides, type Sides } from "./row-table.ts";
import type { Measurement } from "./measure.ts";
import type { TestedCostCenter } from "./significance.ts";

export class TrafficMix {
  readonly #measurement: Measurement;
  readonly #centerOf: Uint32Array;
  readonly #all: CallSums;
  /** The own functions that a framework or the standard library calls. */
  readonly #calledBack = new Set<number>();

  constructor(measurement: Measurement) {
    const { attribution, byFunctionNode } = measurement;
    const { parent, name } = attribution.functions;
    const isOwn = (node: number): boolean => node !== 0 && attribution.index.origins[name[node]!] === "own";
    this.#measurement = measurement;
    this.#centerOf = costCentersByNode(attribution);
    this.#all = new CallSums(
      attribution,
      masked(byFunctionNode, (node) => this.#centerOf[node] !== RUNTIME),
    );
    for (let node = 1; node < parent.length; node++)
      if (isOwn(node) && !isOwn(parent[node]!)) this.#calledBack.add(name[node]!);
  }

  /**
   * Returns the handler under which the other code grew together with the cost center, or undefined
   * if the cost center grew alone.
   */
  findBusierPath({ column, inner }: TestedCostCenter): string | undefined {
    if (inner.length > 0) return undefined;
    const { attribution } = this.#measurement;
    const subtree = attribution.subtrees.get(column.costCenter);
    const handler = (subtree && this.#handlerAround(subtree.callee)) ?? this.#busierCaller(column.costCenter);
    return handler === undefined ? undefined : attribution.functions.names[handler];
  }

  /**
   * Tells whether a cost center is a handler that changed evenly: no function inside it stands out,
   * and no part of it has a z-score more than 10% above that of the whole.
   */
  isWholeHandler({ column, inner, z, decidingZ }: TestedCostCenter): boolean {
    const { name } = this.#measurement.attribution.costItems.find(
      ({ costCenter }) => costCenter === column.costCenter,
    )!;
    const isEven = inner.length === 0 && decidingZ <= 1.1 * Math.abs(z);
    return (
      isEven && sum(column.a) > 0 && sum(column.b) > 0 && !column.isSubtree && this.#calledBack.has(name)
    );
  }

  /**
   * Returns the handler that spends most of its time in the given function, so that more requests
   * could explain the function's growth. They cannot explain a new function.
   */
  #handlerAround(name: number): number | undefined {
    const { a, b } = this.#all.of(name);
    if (a === 0) return undefined;
    return this.#all
      .pathTo(name, this.#measurement.tests.unchanged.load)
      .map(({ callee }) => callee)
      .findLast((each) => MIN_WHOLE_SHARE * this.#all.of(each).b <= b && this.#isHandler(each));
  }

  #busierCaller(id: number): number | undefined {
    const { attribution, byFunctionNode, tests } = this.#measurement;
    const { load } = tests.unchanged;
    const ofCostCenter = new CallSums(
      attribution,
      masked(byFunctionNode, (node) => this.#centerOf[node] === id),
    );
    const growthOf = ({ a, b }: Sides<number>): number => Math.log(b / load / a);
    const paths = ofCostCenter.names.flatMap((name) => {
      const [costCenter, all] = [ofCostCenter.of(name), this.#all.of(name)];
      if (attribution.index.origins[name] !== "own") return [];
      if (gainOf(costCenter, load) < gainOf(ofCostCenter.total, load) / 2) return [];
      const other = mapSides(all, (value, side) => value - costCenter[side]);
      const grewTogether =
        other.a > 0 &&
        other.b / load >= MIN_CHANGE * tests.layout.a.total &&
        growthOf(other) >= growthOf(costCenter) / 2;
      return grewTogether && this.#isHandler(name) ? { name, growth: growthOf(all), size: all.a } : [];
    });
    // The callers of a busier endpoint also grow, but less. Its callees grow as much, but are
    // smaller.
    const steepest = Math.max(...paths.map(({ growth }) => growth));
    return largest(
      paths.filter(({ growth }) => growth >= 0.8 * steepest),
      ({ size }) => size,
    )?.name;
  }

  /**
   * A handler is an own function that a framework or the standard library calls, or the first place
   * where the program branches: each of the callers above it has most of the program's cost (the
   * trunk), or is foreign code above an own function.
   */
  #isHandler(name: number): boolean {
    const { attribution, tests } = this.#measurement;
    const { origins } = attribution.index;
    const isTrunk = (caller: number): boolean => this.#all.of(caller).a > MIN_TRUNK_SHARE * this.#all.total.a;
    const isBesideOwn = (caller: number): boolean => origins[name] === "own" && origins[caller] !== "own";
    return (
      this.#calledBack.has(name) ||
      this.#all
        .pathTo(name, tests.unchanged.load)
        .every(({ caller }) => isTrunk(caller) || isBesideOwn(caller))
    );
  }
}
