/*
 * Finds the application among the organizations whose code is on the stacks. An organization is a
 * prefix of function names, such as `com.acme`. The name does not tell whether that is the
 * application (the user's own code) or a framework, but its position does. A framework hands nearly
 * everything over to one place, and a library is on few of the stacks. An application is on many
 * stacks, and calls many things.
 *
 *   score = share of stacks × entropy of what the organization's deepest frame calls
 *
 * That alone fails where the framework does most of the work, so the score also rewards being
 * called back: frameworks reach the application through reflection or a lambda, whereas the
 * application calls its libraries by name.
 */
import { childLinks, nodeTotals, type WeightedCallTree } from "../weighted-call-tree.ts";

/** Describes a function for the score. */
export interface Member {
  /** Empty if the function cannot be own code. */
  readonly organization: string;
  /** Empty for the runtime. */
  readonly package: string;
  /** Whether the function belongs to a well-known library. */
  readonly isPopular: boolean;
}

export interface Application {
  readonly own: ReadonlySet<string>;
  /** The organizations that lie between the root and the application on nearly all its stacks. */
  readonly frameworks: ReadonlySet<string>;
}

/**
 * The score is multiplied by up to these factors, in proportion to the stacks on which the
 * organization was called by reflection, or through a lambda.
 */
const REFLECTION_FACTOR = 20;
const LAMBDA_FACTOR = 4;
/**
 * Popular libraries lose a close contest. They still win where they clearly are the application.
 */
const POPULAR_FACTOR = 0.25;
/** In a profile of a few stacks, all entropies can be 0. The shares then decide. */
const MIN_ENTROPY = 0.01;

const REFLECTION = /^(?:java.lang.(?:reflect.Method\.invoke|invoke.)|System\.Reflection\b)|lambda_method/u;
const DYNAMIC_PROXY = /\$Proxy_\./u;
const LAMBDA = /[.$]lambda\b|\.\$anonfun\$/u;

const NONE = -1;

interface Organization {
  readonly name: string;
  /** The value of the stacks that contain the organization, and of those with a popular library. */
  value: number;
  popularValue: number;
  /** The value of the stacks on which it was called back, weighted by the factors above. */
  callbackValue: number;
  /** The value of the stacks by what the organization's deepest frame calls. */
  readonly callees: Map<number, number>;
  /**
   * The value of the stacks by the place from which another organization called this one: a
   * function, whose calls by reflection count as a place of their own.
   */
  readonly callers: Map<number, number>;
  /**
   * The state of the walk: the callee through which the current stack last left the organization
   * (or `NONE`), and whether this stack already counts toward `callbackValue`.
   */
  exit: number;
  isCalledBack: boolean;
}

/** @param members - one for each of the tree's names. */
export function findApplication(
  tree: WeightedCallTree,
  totals: Float64Array,
  members: readonly Member[],
): Application {
  const { organizations, organizationOf } = measure(tree, totals, members);
  const ranked = rank(organizations);
  const best = winnerOf(ranked, tree, members);
  if (!best) return { own: new Set(), frameworks: new Set() };
  const others = ranked.filter((other) => other !== best);
  const above = valuesAbove(tree, totals, organizationOf, best.name);
  const entry = [...best.callers].reduce((a, b) => (b[1] > a[1] ? b : a))[0];
  // An application may span organizations. The framework then calls all of them from one place.
  const peers = others.filter(
    (other) =>
      other.popularValue < other.value / 2 &&
      (above.get(other.name) ?? 0) < other.value / 10 &&
      (other.callers.get(entry) ?? 0) > other.value / 2 &&
      (entry !== NONE || other.score > best.score / 4),
  );
  const frameworks = others.filter(({ name }) => (above.get(name) ?? 0) > 0.9 * best.value);
  return {
    own: new Set([best, ...peers].map(({ name }) => name)),
    frameworks: new Set(frameworks.map(({ name }) => name)),
  };
}

/** Returns the first of the own organizations that {@link findApplication} finds, for less work. */
export function likeliestOrganization(
  tree: WeightedCallTree,
  totals: Float64Array,
  members: readonly Member[],
): string {
  return winnerOf(rank(measure(tree, totals, members).organizations), tree, members)?.name ?? "";
}

/** In a comparison, the older side picks the winner, since a regression often brings in a library. */
function winnerOf(
  ranked: readonly Ranked[],
  tree: WeightedCallTree,
  members: readonly Member[],
): Ranked | undefined {
  const { parent, baseline } = tree;
  const older = baseline && measure({ ...tree, self: baseline }, nodeTotals(parent, baseline), members);
  const winner = older && rank(older.organizations)[0]?.name;
  return ranked.find(({ name }) => name === winner) ?? ranked[0];
}

type Ranked = Organization & { readonly score: number };

/** The sort is stable, so the organization that was named first wins a tie. */
function rank(organizations: readonly Organization[]): Ranked[] {
  return organizations
    .filter(({ value }) => value > 0)
    .map((organization) => ({ ...organization, score: scoreOf(organization) }))
    .sort((a, b) => b.score - a.score);
}

function scoreOf({ name, value, popularValue, callbackValue, callees }: Organization): number {
  // Go's `main` is own code anyway. It competes only so that a minor library can't win by default.
  const isMain = name === "main.";
  let entropy = isMain ? 0 : MIN_ENTROPY;
  for (const part of callees.values()) if (part > 0) entropy -= (part / value) * Math.log2(part / value);
  return (value + callbackValue) * entropy * (isMain || popularValue > value / 2 ? POPULAR_FACTOR : 1);
}

/** How the current stack has passed control on since its last frame of an organization. */
const DIRECT = 0;
const REFLECTED = 1;
/** Code calls a dynamic proxy by name, so reflection anywhere below one is no callback. */
const PROXIED = 2;

function measure(
  tree: WeightedCallTree,
  totals: Float64Array,
  members: readonly Member[],
): { organizations: Organization[]; organizationOf: (Organization | undefined)[] } {
  const { names, parent, name, self } = tree;
  const byName = new Map<string, Organization>();
  const calleeIndexes = new Map([["", 0]]);
  const organizationOf = members.map(({ organization }) => {
    if (organization !== "" && !byName.has(organization))
      byName.set(organization, newOrganization(organization));
    return byName.get(organization);
  });
  const calleeOf = members.map((member) => {
    const key = member.organization || member.package;
    if (!calleeIndexes.has(key)) calleeIndexes.set(key, calleeIndexes.size);
    return calleeIndexes.get(key)!;
  });
  const passing = names.map((text) =>
    DYNAMIC_PROXY.test(text) ? PROXIED : REFLECTION.test(text) ? REFLECTED : DIRECT,
  );
  const isLambda = names.map((text) => LAMBDA.test(text));

  // For each node: its stack's last function of an organization, and what the walk has to undo.
  const lastMember = new Int32Array(parent.length).fill(NONE);
  const passed = new Uint8Array(parent.length);
  const previousExit = new Int32Array(parent.length);
  const isCallback = new Uint8Array(parent.length);

  const enter = (node: number): void => {
    const [above, current, total] = [parent[node]!, name[node]!, totals[node]!];
    const organization = organizationOf[current];
    // The organization of the calling frame.
    const left = above === 0 ? undefined : organizationOf[name[above]!];
    lastMember[node] = organization ? current : lastMember[above]!;
    passed[node] = Math.max(
      passing[current]!,
      organization && passed[above] !== PROXIED ? DIRECT : passed[above]!,
    );
    if (left && left !== organization) {
      previousExit[node] = left.exit;
      left.exit = calleeOf[current]!;
      add(left.callees, left.exit, total);
    }
    if (!organization) return;
    if (self[node] !== 0) add(organization.callees, 0, self[node]!);
    if (left === organization) return;
    const caller = lastMember[above]!;
    if (organization.exit === NONE) {
      organization.value += total;
      if (members[current]!.isPopular) organization.popularValue += total;
    } else add(organization.callees, organization.exit, -total);
    if (organizationOf[caller] === organization) return;
    add(organization.callers, caller + (passed[above] === REFLECTED ? names.length + 1 : 0), total);
    const factor = passed[above] === REFLECTED ? REFLECTION_FACTOR : isLambda[current] ? LAMBDA_FACTOR : 1;
    if (factor === 1 || caller === NONE || organization.isCalledBack) return;
    organization.callbackValue += (factor - 1) * total;
    organization.isCalledBack = true;
    isCallback[node] = 1;
  };
  const leave = (node: number): void => {
    const organization = organizationOf[name[node]!];
    const left = parent[node] === 0 ? undefined : organizationOf[name[parent[node]!]!];
    if (left && left !== organization) left.exit = previousExit[node]!;
    if (organization && isCallback[node] === 1) organization.isCalledBack = false;
  };
  walk(parent, enter, leave);
  return { organizations: [...byName.values()], organizationOf };
}

/** Returns, for each organization, the value of the stacks on which it comes before `target`. */
function valuesAbove(
  { parent, name }: WeightedCallTree,
  totals: Float64Array,
  organizationOf: readonly (Organization | undefined)[],
  target: string,
): Map<string, number> {
  const reaching = new Float64Array(parent.length);
  for (let node = parent.length - 1; node > 0; node--) {
    if (organizationOf[name[node]!]?.name === target) reaching[node] = totals[node]!;
    reaching[parent[node]!]! += reaching[node]!;
  }
  const values = new Map<string, number>();
  const openCalls = new Map<string, number>();
  const count = (node: number, step: number): void => {
    const organization = organizationOf[name[node]!]?.name;
    if (organization === undefined) return;
    if (step > 0 && !openCalls.get(organization)) add(values, organization, reaching[node]!);
    add(openCalls, organization, step);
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

function newOrganization(name: string): Organization {
  const sums = { value: 0, popularValue: 0, callbackValue: 0 };
  return { name, ...sums, callees: new Map(), callers: new Map(), exit: NONE, isCalledBack: false };
}

function add<Key>(sums: Map<Key, number>, key: Key, value: number): void {
  sums.set(key, (sums.get(key) ?? 0) + value);
}
