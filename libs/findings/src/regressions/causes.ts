import { nodeTotals, parseFunctionName, sourceFileOf } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import { type CallNames, isOwnOrLibrary, costCentersByNode } from "./attribution.ts";
import { CallSums, gainOf, masked, oriented } from "./call-sums.ts";
import { referenceFor, type TestedCostCenter } from "./significance.ts";
import { estimateOf, type FindingCause, type SourceLine } from "./finding.ts";
import { type Location, locateChange } from "./locate-change.ts";
import type { Measurement } from "./measure.ts";
import { mapSides } from "./row-table.ts";
import { testShare } from "./shares.ts";

/**
 * Names the functions, libraries and lines in which a cost center changed. A cost center is the
 * code that a stack is charged to, usually its deepest own function (see `attribution.ts`).
 */
export class Causes {
  readonly #measurement: Measurement;

  constructor(measurement: Measurement) {
    this.#measurement = measurement;
  }

  /** Follows a cost center's change to where it is steepest. The result has at least one cause. */
  of(costCenter: TestedCostCenter): FindingCause[] {
    const { attribution, rows, tests } = this.#measurement;
    const subtree = attribution.subtrees.get(costCenter.column.costCenter);
    const inner = costCenter.inner.map(({ column, ...call }) => ({
      ...this.#locateCall(costCenter, call),
      ...estimateOf(testShare(rows, column, referenceFor(tests.unchanged, costCenter.column))),
    }));
    const causes =
      inner.length > 0
        ? inner
        : [
            {
              ...(subtree ? this.#locateCall(costCenter, subtree) : this.#locateCostCenter(costCenter)),
              ...estimateOf(costCenter),
            },
          ];
    const deepest = this.#deepest(costCenter);
    const isNamed = causes.some(({ functionName, callee }) =>
      [functionName, callee].includes(deepest?.functionName ?? functionName),
    );
    return isNamed ? causes : causes.toSpliced(1, 0, deepest!);
  }

  /**
   * Returns a cost center as a single cause, without following the change into its inner functions.
   */
  whole(costCenter: TestedCostCenter): FindingCause {
    const { attribution, self, tests } = this.#measurement;
    const subtree = attribution.subtrees.get(costCenter.column.costCenter);
    if (subtree)
      return {
        ...this.#lineAbove(costCenter, subtree.callee, subtree.callee),
        callee: "",
        ...estimateOf(costCenter),
      };
    const scaled = { a: self.a, b: self.b.map((value) => value / tests.unchanged.load) };
    return { ...locateChange(attribution, scaled, costCenter.column.costCenter), ...estimateOf(costCenter) };
  }

  /**
   * Returns the deepest function outside the standard library that has half of a cost center's
   * added cost. It is often the true cause, but it may also just be called more, so it never comes
   * first.
   */
  #deepest(costCenter: TestedCostCenter): FindingCause | undefined {
    if (costCenter.change <= 0) return undefined;
    const { attribution, byFunctionNode, tests } = this.#measurement;
    const { load } = tests.unchanged;
    const centerOf = costCentersByNode(attribution);
    const sums = new CallSums(
      attribution,
      masked(byFunctionNode, (node) => centerOf[node] === costCenter.column.costCenter),
    );
    const shareOf = (name: number): number => gainOf(sums.of(name), load) / gainOf(sums.total, load);
    const candidates = sums.names.filter(
      (name) => isOwnOrLibrary(attribution, name) && shareOf(name) >= 1 / 2,
    );
    const name = largest(candidates, (each) => sums.pathTo(each, load).length);
    if (name === undefined) return undefined;
    const share = Math.min(1, shareOf(name));
    return {
      ...this.#lineAbove(costCenter, name, name),
      callee: "",
      ...findLibrary(this.#measurement, [name]),
      change: share * costCenter.change,
      changeLow: share * costCenter.changeLow,
      changeHigh: share * costCenter.changeHigh,
    };
  }

  #locateCostCenter(costCenter: TestedCostCenter): Location {
    const { attribution, byFunctionNode, tests } = this.#measurement;
    const { names } = attribution.functions;
    const location = this.whole(costCenter);
    const name = names.indexOf(location.functionName);
    const library = findLibrary(this.#measurement, [name, names.indexOf(location.callee)]);
    if (sum(costCenter.column.a) > 0) return { ...location, ...library };
    // The function is new in side B, so some older function has begun to call it, perhaps through
    // other new ones. If that caller is own code, we name it too.
    const all = new CallSums(attribution, byFunctionNode);
    const start = all.oldCallerOn(all.pathTo(name, tests.unchanged.load));
    const isOwn = start !== 0 && attribution.index.origins[start] === "own";
    return {
      ...location,
      ...library,
      ...(isOwn && { reachedFrom: this.#lineAbove(costCenter, name, start) }),
    };
  }

  /**
   * Decides which end of a call to blame. The callee is the cause if it existed in side A, and now
   * does more by itself. Otherwise the caller is, because it has begun to call it, or calls it
   * more.
   */
  #locateCall(costCenter: TestedCostCenter, { caller, callee }: CallNames): Location {
    const { attribution, byFunctionNode, tests } = this.#measurement;
    const { origins } = attribution.index;
    const centerOf = costCentersByNode(attribution);
    const inside = masked(byFunctionNode, (node) => centerOf[node] === costCenter.column.costCenter);
    const sums = new CallSums(attribution, oriented(inside, costCenter.change));
    const load = tests.unchanged.load ** Math.sign(costCenter.change);
    const gain = gainOf(sums.of(callee), load);
    const calls = sums.callsFrom(callee).map((call) => ({ name: call.callee, gain: gainOf(call, load) }));
    const passedOn = sum(calls.map((call) => (isOwnOrLibrary(attribution, call.name) ? call.gain : 0)));
    const isItself =
      caller === 0 || (isOwnOrLibrary(attribution, callee) && sums.of(callee).a > 0 && passedOn < gain / 2);
    const [name, called] = isItself
      ? [callee, calls.find((call) => call.gain >= gain / 2)?.name ?? 0]
      : [caller, callee];
    const ownCaller = sums
      .pathTo(name, load)
      .find((call) => call.caller !== 0 && origins[call.caller] === "own");
    return {
      ...this.#lineAbove(costCenter, called || name, name),
      callee: attribution.functions.names[called]!,
      ...findLibrary(this.#measurement, [name, called]),
      ...(ownCaller &&
        origins[name] !== "own" && {
          reachedFrom: this.#lineAbove(costCenter, called || name, ownCaller.caller),
        }),
    };
  }

  /**
   * Returns the line of `caller` through which the cost center reaches `callee` most in side B. The
   * two may be the same function.
   */
  #lineAbove({ column }: TestedCostCenter, callee: number, caller: number): SourceLine {
    const { attribution, self } = this.#measurement;
    const { lines, functions, costItems, costItemOf } = attribution;
    const nameAt = (node: number): number => functions.name[functions.nodeOf[node]!]!;
    const totals = nodeTotals(
      lines.parent,
      self.b.map((value, node) =>
        costItems[costItemOf[node]!]!.costCenter === column.costCenter ? value : 0,
      ),
    );
    const frameOf = new Uint32Array(totals.length);
    const byLine = new Map<string, { frame: number; value: number }>();
    for (let node = 1; node < totals.length; node++) {
      const frame = (frameOf[node] = nameAt(node) === caller ? node : frameOf[lines.parent[node]!]!);
      if (frame === 0 || totals[node] === 0 || nameAt(node) !== callee) continue;
      const key = `${lines.name[frame]} ${lines.line[frame]}`;
      byLine.set(key, { frame, value: (byLine.get(key)?.value ?? 0) + totals[node]! });
    }
    const frame = largest(byLine.values(), ({ value }) => value)?.frame;
    const functionName = functions.names[caller]!;
    const file = frame === undefined ? functions.files[caller]! : lines.files[lines.name[frame]!]!;
    return { functionName, file: sourceFileOf(functionName, file), line: frame ? lines.line[frame]! : 0 };
  }
}

/** Longer paths are not searched for versions. */
const MAX_PATH_LENGTH = 600;

/** The folders in which package managers reveal a library's name and version. */
const VERSIONED_FOLDERS = [
  // A path within Go's module cache, or one that `-trimpath` has shortened.
  /^(?<name>[\w-]+\.[\w.!~/-]+)@v(?<version>[^/]+)\//u,
  /\/\.(?:pnpm|bun)\/(?<name>@?[^/@]+)@(?<version>[^/_+]+)/u,
  // The archives of Yarn's Plug'n'Play.
  /\/cache\/(?<name>[^/]{1,200})-npm-(?<version>\d+\.\d+\.\d+)-/u,
  /\/(?:gems|registry\/src\/[^/]+)\/(?<name>[A-Za-z][\w-]{0,100}?)-(?<version>\d+\.[\w.]+)\/(?!gems\/)/u,
];

/**
 * Finds the first of the functions that is in a library. Returns that library, with the version
 * that each side of the comparison has run most.
 *
 * @param names - indexes into the names of the function tree.
 */
function findLibrary(
  { attribution, self }: Measurement,
  names: readonly number[],
): Pick<FindingCause, "library"> {
  const { lines, functions, index } = attribution;
  const found = names.find((name) => name > 0 && index.origins[name] === "library");
  if (found === undefined) return {};
  const { name } = libraryOf(functions.names[found]!, functions.files[found]!);
  if (name === "") return {};
  const versions = lines.names.map((text, i) => {
    const library = versionedLibraryOf(lines.files[i] || text);
    return library?.name === name ? library.version : "";
  });
  const { a, b } = mapSides(self, (values) => {
    const byVersion = new Map<string, number>();
    for (const [node, total] of nodeTotals(lines.parent, values).entries()) {
      const version = versions[lines.name[node]!];
      if (version && total > 0) byVersion.set(version, (byVersion.get(version) ?? 0) + total);
    }
    return largest(byVersion, ([, total]) => total)?.[0] ?? "";
  });
  return { library: { name, oldVersion: a, newVersion: b } };
}

function libraryOf(functionName: string, file: string): { name: string } {
  const { syntax, package: name } = parseFunctionName(functionName, file);
  // A Java package starts with its organization, and usually goes on with the library.
  return (
    versionedLibraryOf(file) ?? { name: syntax === "java" ? name.split(".").slice(0, 3).join(".") : name }
  );
}

function versionedLibraryOf(file: string): { name: string; version: string } | undefined {
  if (file.length > MAX_PATH_LENGTH) return undefined;
  const path = file.split("/pkg/mod/").at(-1)!;
  for (const pattern of VERSIONED_FOLDERS) {
    const { name, version } = pattern.exec(path)?.groups ?? {};
    if (name === undefined || version === undefined) continue;
    const plain = name
      .replace(/\/v\d+$/u, "")
      // pnpm writes `@scope+name`, and Go writes a capital letter as `!` and a small one.
      .replace("+", "/")
      .replaceAll(/!([a-z])/gu, (_, letter: string) => letter.toUpperCase());
    return { name: plain, version };
  }
  return undefined;
}
