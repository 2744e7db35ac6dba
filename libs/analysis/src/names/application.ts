/*
 * Finds the application among the packages whose code is on the stacks. A package is what one
 * party publishes, such as `com.acme`, a Go module or a folder in `node_modules`. Its name seldom
 * tells whether it is the application, a framework or a library, but its position does. A framework
 * hands nearly everything over to one place, and a library is on few of the stacks. An application
 * is on many stacks, and calls many things.
 *
 *   score = share of stacks × entropy of what the package's deepest frame calls × prior
 *
 * That alone fails where the framework does most of the work, so the score also rewards being
 * called back: frameworks reach the application through reflection or a lambda, whereas the
 * application calls its libraries by name.
 *
 * A stack counts with the square root of its value. Otherwise, an incident that spends nearly all
 * the time in one library would turn that library into the application.
 */
import { childLinks, nodeTotals, type WeightedCallTree } from "../weighted-call-tree.ts";

/** Describes a function for the score. */
export interface Member {
  /** Empty if the function doesn't compete, such as one of the standard library. */
  readonly package: string;
  /** Calls to functions with the same text count as calls to one thing. */
  readonly callee: string;
  readonly reputation: keyof typeof PRIORS;
  /** Whether a package manager has installed the function's file. */
  readonly isInstalled: boolean;
}

/** Names the packages that have a role, as JSON data. */
export interface Application {
  /** The package that behaves most like the application comes first. */
  readonly own: readonly string[];
  /** These packages lie between the root and the application on nearly all its stacks. */
  readonly frameworks: readonly string[];
}

/** Maps service names to their applications. The key is "" if all services are analyzed as one. */
export type Applications = Readonly<Record<string, Application>>;

/**
 * Multiplies the score by what is known about a package. A package has the highest prior of its
 * functions.
 */
const PRIORS = {
  /** Servers, web frameworks and profilers only host an application. */
  host: 0,
  /** Popular libraries lose a close contest. They still win where they clearly are the program. */
  popular: 0.25,
  unknown: 1,
  /** The Go module that has the package `main` is what was built. */
  main: 100,
};
/**
 * The score is multiplied by up to these factors, in proportion to the stacks on which the package
 * was called by reflection, or called back in another way.
 */
const REFLECTION_FACTOR = 20;
const CALLBACK_FACTOR = 4;
/** The previous winner keeps its place in a close contest, so that the result doesn't flip. */
const INCUMBENT_FACTOR = 2;
/** In a profile of a few stacks, all entropies can be 0. The shares then decide. */
const MIN_ENTROPY = 0.01;
/**
 * Without files, a thin application looks like a framework, because it hands everything to one
 * library. So the stacks on which such a package was called back count with this much more entropy.
 */
const CALLBACK_ENTROPY = 0.5;
/** An installed package must be on this many times the stacks of the user's own files. */
const MIN_INSTALLED_RATIO = 10;
/** A profile can have as many packages as functions, but an application has few. */
const MAX_PACKAGES = 20;

/**
 * The package of entry points such as `main`. They are own code anyway, and compete only so that a
 * minor library can't win by default.
 */
export const ENTRY_POINTS = "main.";

const REFLECTION = /^(?:java.lang.(?:reflect.Method\.invoke|invoke.)|System\.Reflection\b)|lambda_method/u;
const DYNAMIC_PROXY = /\$Proxy_\./u;
const LAMBDA = /[.$]lambda\b|\.\$anonfun\$/u;

const NONE = -1;

interface Package {
  readonly name: string;
  readonly isInstalled: boolean;
  prior: number;
  /** The value of the stacks that contain the package. */
  value: number;
  /** The value of the stacks on which it was called back, weighted by the factors above. */
  callbackValue: number;
  /** The value of the stacks by what the package's deepest frame calls. */
  readonly callees: Map<number, number>;
  /**
   * The value of the stacks by the place from which another package called this one: a
   * function, whose calls by reflection count as a place of their own.
   */
  readonly callers: Map<number, number>;
  /**
   * The state of the walk: the callee through which the current stack last left the package
   * (or `NONE`), and whether this stack already counts toward `callbackValue`.
   */
  exit: number;
  isCalledBack: boolean;
}

/**
 * @param members - one for each of the tree's names.
 * @param options.isOwnStack - flags the nodes that count toward the user's own files. The packages
 *   on those stacks are that code's libraries, so they gain nothing there.
 * @param options.previous - an earlier result for the same service.
 */
export function findApplication(
  tree: WeightedCallTree,
  members: readonly Member[],
  { isOwnStack, previous }: { isOwnStack: Uint8Array; previous?: Application | undefined },
): Application {
  const self = new Float64Array(tree.self.length);
  let ownValue = 0;
  for (let node = 1; node < self.length; node++) {
    const value = Math.sqrt(Math.max(0, tree.self[node]!));
    if (isOwnStack[node] === 1) ownValue += value;
    else self[node] = value;
  }
  const totals = nodeTotals(tree.parent, self);
  const { packages, packageOf } = measure({ ...tree, self }, totals, members);
  for (const each of packages) if (each.name === previous?.own[0]) each.prior *= INCUMBENT_FACTOR;
  // The sort is stable, so the package that was named first wins a tie.
  const [best, ...others] = packages
    .map((pkg) => ({ ...pkg, score: scoreOf(pkg) }))
    .sort((a, b) => b.score - a.score);
  if (!best?.score || (best.isInstalled && best.prior * best.value < MIN_INSTALLED_RATIO * ownValue))
    return { own: [], frameworks: [] };
  const above = valuesAbove(tree, totals, packageOf, best.name);
  const entry = [...best.callers].reduce((a, b) => (b[1] > a[1] ? b : a))[0];
  // An application may span several packages. The framework then calls all of them from one place.
  // Among installed packages, those are its middleware instead.
  const peers = others.filter(
    (other) =>
      !other.isInstalled &&
      other.prior >= PRIORS.unknown &&
      (above.get(other.name) ?? 0) < other.value / 10 &&
      (other.callers.get(entry) ?? 0) > other.value / 2 &&
      (entry !== NONE || other.score > best.score / 4),
  );
  const frameworks = others.filter(({ name }) => (above.get(name) ?? 0) > 0.9 * best.value);
  const namesOf = (all: readonly Package[]): string[] => all.slice(0, MAX_PACKAGES).map(({ name }) => name);
  return { own: namesOf([best, ...peers]), frameworks: namesOf(frameworks) };
}

function scoreOf({ name, isInstalled, prior, value, callbackValue, callees }: Package): number {
  let entropy = name === ENTRY_POINTS ? 0 : MIN_ENTROPY;
  for (const part of callees.values()) if (part > 0) entropy -= (part / value) * Math.log2(part / value);
  const calledBack = callbackValue * (entropy + (isInstalled ? 0 : CALLBACK_ENTROPY));
  return value > 0 ? (value * entropy + calledBack) * prior : 0;
}

/** How the current stack has passed control on since its last frame of a package. */
const DIRECT = 0;
const REFLECTED = 1;
/** Code calls a dynamic proxy by name, so reflection anywhere below one is no callback. */
const PROXIED = 2;

function measure(
  tree: WeightedCallTree,
  totals: Float64Array,
  members: readonly Member[],
): { packages: Package[]; packageOf: (Package | undefined)[] } {
  const { names, parent, name, self } = tree;
  const byName = new Map<string, Package>();
  const calleeIndexes = new Map([["", 0]]);
  const packageOf = members.map((member) => {
    if (member.package === "") return undefined;
    const pkg = byName.get(member.package) ?? newPackage(member);
    byName.set(member.package, pkg);
    pkg.prior = Math.max(pkg.prior, PRIORS[member.reputation]);
    return pkg;
  });
  const calleeOf = members.map((member) => {
    const key = member.package || member.callee;
    if (!calleeIndexes.has(key)) calleeIndexes.set(key, calleeIndexes.size);
    return calleeIndexes.get(key)!;
  });
  const passing = names.map((text) =>
    DYNAMIC_PROXY.test(text) ? PROXIED : REFLECTION.test(text) ? REFLECTED : DIRECT,
  );
  const isLambda = names.map((text) => LAMBDA.test(text));

  // For each node: its stack's last function of a package, and what the walk has to undo.
  const lastMember = new Int32Array(parent.length).fill(NONE);
  const passed = new Uint8Array(parent.length);
  const previousExit = new Int32Array(parent.length);
  const isCallback = new Uint8Array(parent.length);

  const callbackFactor = (node: number, caller: Package | undefined): number => {
    // Java's threads start in pools, but an installed package that nothing else has called is
    // usually the one that was started.
    if (!caller || caller.name === ENTRY_POINTS)
      return members[name[node]!]!.isInstalled ? CALLBACK_FACTOR : 1;
    if (passed[parent[node]!] === REFLECTED) return REFLECTION_FACTOR;
    return isLambda[name[node]!] || caller.prior === PRIORS.host ? CALLBACK_FACTOR : 1;
  };
  const enter = (node: number): void => {
    const [above, current, total] = [parent[node]!, name[node]!, totals[node]!];
    const pkg = packageOf[current];
    // The package of the calling frame.
    const left = above === 0 ? undefined : packageOf[name[above]!];
    lastMember[node] = pkg ? current : lastMember[above]!;
    passed[node] = Math.max(passing[current]!, pkg && passed[above] !== PROXIED ? DIRECT : passed[above]!);
    if (left && left !== pkg) {
      previousExit[node] = left.exit;
      left.exit = calleeOf[current]!;
      add(left.callees, left.exit, total);
    }
    if (!pkg) return;
    if (self[node] !== 0) add(pkg.callees, 0, self[node]!);
    if (left === pkg) return;
    const caller = lastMember[above]!;
    if (pkg.exit === NONE) pkg.value += total;
    else add(pkg.callees, pkg.exit, -total);
    if (packageOf[caller] === pkg) return;
    add(pkg.callers, caller + (passed[above] === REFLECTED ? names.length + 1 : 0), total);
    const factor = callbackFactor(node, packageOf[caller]);
    if (factor === 1 || pkg.isCalledBack) return;
    pkg.callbackValue += (factor - 1) * total;
    pkg.isCalledBack = true;
    isCallback[node] = 1;
  };
  const leave = (node: number): void => {
    const pkg = packageOf[name[node]!];
    const left = parent[node] === 0 ? undefined : packageOf[name[parent[node]!]!];
    if (left && left !== pkg) left.exit = previousExit[node]!;
    if (pkg && isCallback[node] === 1) pkg.isCalledBack = false;
  };
  walk(parent, enter, leave);
  return { packages: [...byName.values()], packageOf };
}

/** Returns, for each package, the value of the stacks on which it comes before `target`. */
function valuesAbove(
  { parent, name }: WeightedCallTree,
  totals: Float64Array,
  packageOf: readonly (Package | undefined)[],
  target: string,
): Map<string, number> {
  const reaching = new Float64Array(parent.length);
  for (let node = parent.length - 1; node > 0; node--) {
    if (packageOf[name[node]!]?.name === target) reaching[node] = totals[node]!;
    reaching[parent[node]!]! += reaching[node]!;
  }
  const values = new Map<string, number>();
  const openCalls = new Map<string, number>();
  const count = (node: number, step: number): void => {
    const pkg = packageOf[name[node]!]?.name;
    if (pkg === undefined) return;
    if (step > 0 && !openCalls.get(pkg)) add(values, pkg, reaching[node]!);
    add(openCalls, pkg, step);
  };
  walk(
    parent,
    (node) => count(node, 1),
    (node) => count(node, -1),
  );
  return values;
}

/** Visits the nodes depth first, without recursion. */
function walk(parent: ArrayLike<number>, enter: (node: number) => void, leave: (node: number) => void): void {
  const { firstChild, nextSibling } = childLinks(parent);
  for (let node = firstChild[0]!; node !== 0;) {
    enter(node);
    let next = firstChild[node]!;
    for (let finished = node; next === 0 && finished !== 0; finished = parent[finished]!) {
      leave(finished);
      next = nextSibling[finished]!;
    }
    node = next;
  }
}

function newPackage({ package: name, isInstalled }: Member): Package {
  const sums = { isInstalled, prior: 0, value: 0, callbackValue: 0 };
  return { name, ...sums, callees: new Map(), callers: new Map(), exit: NONE, isCalledBack: false };
}

function add<Key>(sums: Map<Key, number>, key: Key, value: number): void {
  sums.set(key, (sums.get(key) ?? 0) + value);
}
