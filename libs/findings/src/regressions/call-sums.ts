/*
 * Sums of functions with their callees, and of the calls between them. They are kept by name and
 * not by path, so a function stays the same when one of its callers is renamed. A is the older side
 * of a comparison, and `load` is the work that B did divided by the work that A did.
 */
import { nodeTotals } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import { MIN_INHERITED_SHARE } from "../thresholds.ts";
import { type Attribution, type CallNames, isOwnOrLibrary } from "./attribution.ts";
import { mapSides, type Sides } from "./row-table.ts";

/**
 * A call and its value on each side. The caller is a function of the user's own code or of a
 * third-party library. Frames of the standard library between it and the callee are skipped.
 */
export interface Call extends CallNames, Sides<number> {}

const HIGHER_ORDER = /[.:](?:forEach\w{0,20}|each|map|flatMap|filter|reduce|some|every|apply|call|invoke)$/u;

/** The search for a caller ends after this many steps, since recursion could make it endless. */
const MAX_HOPS = 200;

/**
 * Sums a set of stacks by function and by call. Its methods look for gains from A to B, so to
 * examine a fall, swap the sides with {@link oriented}.
 */
export class CallSums {
  readonly total: Sides<number>;
  /** The functions that have a value, callers before their callees. */
  readonly names: readonly number[];
  readonly #byName: Sides<Float64Array>;
  readonly #byNode: Sides<Float64Array>;
  readonly #attribution: Attribution;
  #calls: Record<keyof CallNames, Map<number, Call[]>> | undefined;

  /** @param self - the self value of each node of the function tree, or 0 to leave it out. */
  constructor(attribution: Attribution, self: Sides<Float64Array>) {
    const { parent, name } = attribution.functions;
    const byNode = mapSides(self, (values) => nodeTotals(parent, values));
    const byName = mapSides(self, () => new Float64Array(attribution.functions.names.length));
    const names: number[] = [];
    for (let node = 1; node < parent.length; node++) {
      const [each, a, b] = [name[node]!, byNode.a[node]!, byNode.b[node]!];
      if (attribution.index.isOutermost[node] === 0 || a + b === 0) continue;
      if (byName.a[each] === 0 && byName.b[each] === 0) names.push(each);
      byName.a[each]! += a;
      byName.b[each]! += b;
    }
    this.total = mapSides(byNode, (values) => values[0]!);
    this.names = names;
    this.#byName = byName;
    this.#byNode = byNode;
    this.#attribution = attribution;
  }

  /** Returns the value of a function, callees included. Name 0 is the root. */
  of(name: number): Sides<number> {
    return name === 0 ? this.total : { a: this.#byName.a[name]!, b: this.#byName.b[name]! };
  }

  callsFrom(caller: number): readonly Call[] {
    return (this.#calls ??= this.#sumCalls()).caller.get(caller) ?? [];
  }

  /** Empty for a function that only the standard library or the runtime calls. */
  callsTo(callee: number): readonly Call[] {
    return (this.#calls ??= this.#sumCalls()).callee.get(callee) ?? [];
  }

  /** Returns the calls that lead to a function and gained most, the innermost one first. */
  pathTo(name: number, load: number): Call[] {
    const path: Call[] = [];
    for (let callee = name; callee !== 0 && path.length < MAX_HOPS;) {
      const call = largest(this.callsTo(callee), (each) => gainOf(each, load));
      if (!call) break;
      path.push(call);
      callee = call.caller;
    }
    return path;
  }

  /** Returns the innermost caller on a path that side A has too, or else the root. */
  oldCallerOn(path: readonly Call[]): number {
    return path.find(({ caller }) => this.of(caller).a > 0)?.caller ?? 0;
  }

  /** Returns the innermost call of a path, skipping higher-order callers such as `forEach`. */
  callOn(path: readonly Call[]): CallNames {
    const { names } = this.#attribution.functions;
    const { caller } = path.find((call) => !HIGHER_ORDER.test(names[call.caller]!)) ?? path[0]!;
    return { caller, callee: path[0]!.callee };
  }

  /** Tells whether a function is new only because it was renamed, or extracted from another. */
  hasTakenOver(name: number, load: number): boolean {
    const { a, b } = this.of(name);
    if (a > 0) return false;
    const inherited = this.callsFrom(name).map((call) => {
      const lost = sum(this.callsTo(call.callee).map((other) => (other.b === 0 ? other.a : 0)));
      return Math.min(call.b, lost * load);
    });
    return sum(inherited) >= MIN_INHERITED_SHARE * b;
  }

  #sumCalls(): Record<keyof CallNames, Map<number, Call[]>> {
    const { functions, index } = this.#attribution;
    const { parent, name, names } = functions;
    const ownOrLibrary = names.map((_, i) => isOwnOrLibrary(this.#attribution, i));
    const callerOf = new Uint32Array(parent.length);
    const calls = new Map<number, { caller: number; callee: number; a: number; b: number }>();
    for (let node = 1; node < parent.length; node++) {
      const [above, callee] = [name[parent[node]!]!, name[node]!];
      const caller = (callerOf[node] = ownOrLibrary[above] ? above : callerOf[parent[node]!]!);
      const [a, b] = [this.#byNode.a[node]!, this.#byNode.b[node]!];
      if (a + b === 0 || index.isOutermost[node] === 0 || !(ownOrLibrary[above] || ownOrLibrary[callee]))
        continue;
      const key = caller * names.length + callee;
      const call = calls.get(key) ?? { caller, callee, a: 0, b: 0 };
      call.a += a;
      call.b += b;
      calls.set(key, call);
    }
    return {
      caller: Map.groupBy(calls.values(), ({ caller }) => caller),
      callee: Map.groupBy(calls.values(), ({ callee }) => callee),
    };
  }
}

/** Returns what B costs more than A for the same work. */
export function gainOf({ a, b }: Sides<number>, load: number): number {
  return b / load - a;
}

/** Flags the nodes of the function tree whose stack contains one of the functions. */
export function nodesUnder({ functions }: Attribution, names: ReadonlySet<number>): Uint8Array {
  const flags = new Uint8Array(functions.parent.length);
  for (let node = 1; node < flags.length; node++)
    flags[node] = names.has(functions.name[node]!) ? 1 : flags[functions.parent[node]!]!;
  return flags;
}

/** Keeps the values of the nodes that pass a test. */
export function masked(self: Sides<Float64Array>, isKept: (node: number) => boolean): Sides<Float64Array> {
  return mapSides(self, (values) => values.map((value, node) => (value !== 0 && isKept(node) ? value : 0)));
}

/** Swaps the sides for a fall, so that code which looks for rises finds it. */
export function oriented<Value>(sides: Sides<Value>, direction: number): Sides<Value> {
  return direction > 0 ? sides : { a: sides.b, b: sides.a };
}
