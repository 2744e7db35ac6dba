/*
 * Profiles don't count calls, so a function that runs more often looks like one that became slower.
 * But if one kind of request arrives more often, everything under its handler grows together.
 * Further down, traffic cannot explain that: the caller would have grown too. A *unit* is the piece
 * of code under test, usually an own function with the library code that it calls.
 */
import { largest, sum } from "@hearth/analysis/statistics";

import { MIN_CHANGE, MIN_TRUNK_SHARE, MIN_WHOLE_SHARE } from "../thresholds.ts";
import { RUNTIME, unitsByFunctionNode } from "./attribution.ts";
import { CallSums, gainOf, masked } from "./call-sums.ts";
import { mapSides, type Sides } from "./row-table.ts";
import type { Measurement } from "./measure.ts";
import type { TestedUnit } from "./unit-significance.ts";

export class TrafficMix {
  readonly #measurement: Measurement;
  readonly #unitOf: Uint32Array;
  readonly #all: CallSums;
  /** The own functions that a framework or the standard library calls. */
  readonly #calledBack = new Set<number>();

  constructor(measurement: Measurement) {
    const { attribution, byFunctionNode } = measurement;
    const { parent, name } = attribution.functions;
    const isOwn = (node: number): boolean => node !== 0 && attribution.index.origins[name[node]!] === "own";
    this.#measurement = measurement;
    this.#unitOf = unitsByFunctionNode(attribution);
    this.#all = new CallSums(
      attribution,
      masked(byFunctionNode, (node) => this.#unitOf[node] !== RUNTIME),
    );
    for (let node = 1; node < parent.length; node++)
      if (isOwn(node) && !isOwn(parent[node]!)) this.#calledBack.add(name[node]!);
  }

  /**
   * Returns the handler under which the other code grew together with the unit, or undefined if the
   * unit grew alone.
   */
  findBusierPath({ column, inner }: TestedUnit): string | undefined {
    if (inner.length > 0) return undefined;
    const { attribution } = this.#measurement;
    const group = attribution.groups.get(column.unit);
    const handler = (group && this.#handlerAround(group.callee)) ?? this.#busierCaller(column.unit);
    return handler === undefined ? undefined : attribution.functions.names[handler];
  }

  /** Tells whether a unit is a handler in which nothing stands out. */
  isWholeHandler({ column, inner, z, decidingZ }: TestedUnit): boolean {
    const { name } = this.#measurement.attribution.subunits.find(({ unit }) => unit === column.unit)!;
    const isEven = inner.length === 0 && decidingZ <= 1.1 * Math.abs(z);
    return isEven && sum(column.a) > 0 && sum(column.b) > 0 && !column.isGroup && this.#calledBack.has(name);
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
    const ofUnit = new CallSums(
      attribution,
      masked(byFunctionNode, (node) => this.#unitOf[node] === id),
    );
    const growthOf = ({ a, b }: Sides<number>): number => Math.log(b / load / a);
    const paths = ofUnit.names.flatMap((name) => {
      const [unit, all] = [ofUnit.of(name), this.#all.of(name)];
      if (attribution.index.origins[name] !== "own") return [];
      if (gainOf(unit, load) < gainOf(ofUnit.total, load) / 2) return [];
      const other = mapSides(all, (value, side) => value - unit[side]);
      const grewTogether =
        other.a > 0 &&
        other.b / load >= MIN_CHANGE * tests.layout.a.total &&
        growthOf(other) >= growthOf(unit) / 2;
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

  /** A handler is called back by foreign code, or is the first place where the program branches. */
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
