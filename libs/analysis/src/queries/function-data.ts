/* What `fetchFunctions` returns, and how the analysis thread reads it. */
import { stringAt, StringInterner } from "@hearth/symbols";
import { decodeTree, FOLDED, roughValues, splitFrameKeys, TreeBuilder, type TreeNodes } from "@hearth/tree";

import {
  type AnalysisOptions,
  analyzeProfile,
  analyzeTotals,
  type Aggregate,
  type Application,
  applicationOf,
  type Applications,
  compareText,
  decodeTotals,
  FOLDED_NAME,
  type FunctionIndex,
  type FunctionTotals,
  upgradedGoNames,
  type Graphs,
  graphOfTop,
  identifyFunctions,
  indexFunctions,
  indexServices,
  type LineTree,
  type OwnCode,
  type OwnCodeHints,
  ownValues,
  type ProfileAnalysis,
  selfByFunctionNode,
  type ServiceTotals,
  sumAggregates,
  sumFunctions,
  totalsOf,
  TotalsSum,
  withPart,
  type WeightedCallTree,
} from "../index.ts";

/** For each side (a selection; a comparison has two), one encoded item from each backend. */
type Reports = readonly (readonly Uint8Array[])[];

/**
 * Either the whole call tree of one selection (see `TREE_VIEW_FRAMES` in `query.proto`), or the
 * totals and graphs to which the backends have reduced it.
 */
export type FunctionData =
  | { readonly frames: readonly Uint8Array[]; readonly applications: Applications }
  | ReducedFunctions;

export interface ReducedFunctions {
  readonly overview: Overview;
  readonly totals: Reports;
  readonly graphs: Partial<Record<keyof Graphs, Reports>>;
}

/** The result of {@link overviewOf}: a first look at the largest nodes of the call tree. */
export interface Overview {
  /** See `TotalsQuery.pair_rules`. */
  readonly rules: Record<string, string>;
  /** Absent if each service is analyzed separately. */
  readonly ownCode?: OwnCode;
  /** The total of each side. */
  readonly totals: readonly number[];
}

/**
 * A service with fewer nodes in the overview gets no rules. It is small, so a backend can guess its
 * own code better, from the samples that it reads.
 */
const MIN_SERVICE_NODES = 200;

/** Applies `applicationOf` to the reported trees of a service, unless they have no samples. */
export function applicationIn(
  input: OwnCodeHints & { frames: readonly Uint8Array[] },
): Application | undefined {
  const tree = functionTreeOf(decodeFrames([input.frames]));
  return tree.parent.length > 1 ? applicationOf(tree, input) : undefined;
}

/** Guesses from the heavy nodes which code is the application's own, rather than a library's. */
export function overviewOf(input: {
  frames: Reports;
  prefixes: readonly string[];
  applications: Applications;
  byService: boolean;
}): Overview {
  const { prefixes, applications } = input;
  const { tree, sides } = decodeFrames(input.frames);
  const totals = sides.map((aggregates) =>
    sumAggregates(tree, aggregates).reduce((sum, value) => sum + value, 0),
  );
  if (!input.byService) {
    const index = indexFunctions(functionTreeOf({ tree, sides }), {
      prefixes,
      application: applications[""],
    });
    return { rules: { "": rulesOf(index) }, ownCode: index.ownCode, totals };
  }
  const rules = new Map<string, string>();
  for (const [service, index] of indexServices({ tree, aggregates: sides.flat() }, prefixes, applications))
    if (index.tree.parent.length >= MIN_SERVICE_NODES) rules.set(service, rulesOf(index));
  return { rules: Object.fromEntries(rules), totals };
}

export function functionBuffers(data: FunctionData): readonly Uint8Array[] {
  return "frames" in data ? data.frames : [data.totals, ...Object.values(data.graphs)].flat(2);
}

export function analyzeFunctions(data: FunctionData, options: AnalysisOptions): ProfileAnalysis {
  if ("frames" in data)
    return analyzeProfile(functionTreeOf(decodeFrames([data.frames])), {
      ...options,
      application: data.applications[""],
    });
  const { totals, ...rest } = decodeReduced(data, options);
  return { ...analyzeTotals(totals[0]!, options), ...rest };
}

/** Returns the totals of each side and the graphs, for a query that didn't keep services apart. */
export function decodeReduced(
  data: ReducedFunctions,
  { maxNodes }: AnalysisOptions,
): Graphs & { totals: FunctionTotals[]; ownCode: OwnCode } {
  const stored = data.totals.map((reports) => sumTotals(reports).get("") ?? new TotalsSum());
  const newNames = newNamesIn(stored);
  const totals = newNames.size === 0 ? stored : stored.map((side) => renamedTotals(side, newNames));
  const graphs = Object.entries(data.graphs).map(([key, reports]) => {
    const { names: column, parent, name, selves } = alignTrees(reports, newNames);
    const names = Array.from(column.offsets.subarray(1), (_, i) => stringAt(column, i));
    const nodes = {
      names,
      parent,
      name: Int32Array.from(name, (each) => (each === FOLDED ? FOLDED_NAME : each)),
    };
    return [
      key,
      graphOfTop(
        nodes,
        totals.map((side, i) => ({ totals: side, self: selves[i]! })),
        maxNodes,
      ),
    ] as const;
  });
  return { totals, ownCode: data.overview.ownCode!, ...Object.fromEntries(graphs) };
}

export function* totalsByService(data: FunctionData, prefixes: readonly string[]): Generator<ServiceTotals> {
  if (!("frames" in data)) {
    const reports = data.totals.flat();
    // With one report, each service can be dropped before the next is decoded.
    yield* reports.length === 1 ? decodeTotals(reports[0]!) : sumTotals(reports);
    return;
  }
  const { tree, sides } = decodeFrames([data.frames]);
  for (const [service, index] of indexServices(
    { tree, aggregates: sides.flat() },
    prefixes,
    data.applications,
  ))
    yield [service, totalsIn(index)];
}

/**
 * Returns the functions with the largest `ownValues`, and the rules by which these were counted.
 */
export function largestFunctions(input: { data: FunctionData; prefixes: readonly string[]; count: number }): {
  names: string[];
  pairRules: string;
} {
  const { data, count } = input;
  const largest = (totals: FunctionTotals): string[] =>
    [...ownValues(totals)]
      .sort(([a, valueA], [b, valueB]) => valueB - valueA || compareText(a, b))
      .slice(0, count)
      .map(([name]) => name);
  if (!("frames" in data))
    return { names: largest(decodeReduced(data, {}).totals[0]!), pairRules: data.overview.rules[""]! };
  const hints = { prefixes: input.prefixes, application: data.applications[""] };
  const index = indexFunctions(functionTreeOf(decodeFrames([data.frames])), hints);
  return { names: largest(totalsIn(index)), pairRules: rulesOf(index) };
}

function rulesOf({ guess, usesLeaves }: FunctionIndex): string {
  return JSON.stringify({ guess, usesLeaves });
}

function totalsIn(index: FunctionIndex): FunctionTotals {
  return totalsOf(index, sumFunctions(index, index.tree.self));
}

function sumTotals(reports: readonly Uint8Array[]): Map<string, FunctionTotals> {
  const sums = new Map<string, FunctionTotals>();
  for (const report of reports)
    for (const [service, totals] of decodeTotals(report))
      sums.set(service, withPart(sums.get(service), totals));
  return sums;
}

/** A backend sees only one side, so it cannot know that a Go module has a new major version. */
function newNamesIn([a, b]: readonly FunctionTotals[]): Map<string, string> {
  if (!a || !b) return new Map();
  const rows = [...a.functions, ...b.functions];
  const older = rows.map(({ total }, i) => (i < a.functions.length ? total : 0));
  const newer = rows.map(({ total }, i) => total - older[i]!);
  return upgradedGoNames(
    rows.map(({ name }) => name),
    { older, newer },
  );
}

function renamedTotals(totals: FunctionTotals, newNames: ReadonlyMap<string, string>): TotalsSum {
  const renamed = (name: string): string => newNames.get(name) ?? name;
  const sum = new TotalsSum();
  sum.add({
    total: totals.total,
    matched: totals.matched,
    libraries: totals.libraries,
    functions: totals.functions.map((row) => ({ ...row, name: renamed(row.name) })),
    calls: totals.calls.map((row) => ({ ...row, caller: renamed(row.caller), callee: renamed(row.callee) })),
  });
  return sum;
}

function renamedNodes(nodes: TreeNodes, newNames: ReadonlyMap<string, string>): TreeNodes {
  const strings = new StringInterner();
  const indexes = nodes.names.offsets.subarray(1).map((_, i) => {
    const text = stringAt(nodes.names, i);
    return strings.internString(newNames.get(text) ?? text);
  });
  return { ...nodes, names: strings.view(), name: nodes.name.map((each) => indexes[each] ?? FOLDED) };
}

/** Merges the trees of all sides, and keeps the values of each side apart. */
function alignTrees(
  reports: Reports,
  newNames?: ReadonlyMap<string, string>,
): TreeNodes & { selves: Float64Array[] } {
  const builder = new TreeBuilder();
  const sides = reports.map((side) =>
    side.map((bytes) => {
      const tree = decodeTree(bytes);
      const { names, parent, name } = newNames?.size ? renamedNodes(tree, newNames) : tree;
      return { nodes: builder.mergeNodes(names, parent, name), values: roughValues(tree.self) };
    }),
  );
  const selves = sides.map((side) => {
    const self = new Float64Array(builder.nodeCount);
    for (const { nodes, values } of side)
      for (let i = 0; i < nodes.length; i++) self[nodes[i]!]! += values[i]!;
    return self;
  });
  return { ...builder.nodes(), selves };
}

interface FrameTree {
  readonly tree: LineTree;
  /** Each side has one aggregate (a list of sums by node) for each service. */
  readonly sides: readonly Aggregate[][];
}

/**
 * Merges the reported trees, whose top level has a node for each service, and removes that level.
 * The value of a folded node (a placeholder for omitted small nodes) goes to its parent.
 */
function decodeFrames(reports: Reports): FrameTree {
  const aligned = alignTrees(reports);
  const { names, files } = splitFrameKeys(aligned.names);
  const [parent, name] = [[0], [0]];
  const moved = new Uint32Array(aligned.parent.length);
  const serviceOf = new Uint32Array(moved.length);
  for (let node = 1; node < moved.length; node++) {
    const [above, own] = [aligned.parent[node]!, aligned.name[node]!];
    serviceOf[node] = above === 0 && own !== FOLDED ? own : serviceOf[above]!;
    moved[node] = moved[above]!;
    if (above === 0 || own === FOLDED) continue;
    parent.push(moved[above]!);
    moved[node] = name.push(own) - 1;
  }
  const sides = aligned.selves.map((self) => {
    const byService = Map.groupBy(
      [...self.keys()].filter((node) => self[node]! > 0),
      (node) => names[serviceOf[node]!]!,
    );
    return Array.from(byService, ([service, nodes]) => ({
      labels: { service_name: service },
      instanceGroup: 0,
      startMs: 0,
      profileCount: 0,
      nodes: nodes.map((node) => moved[node]!),
      values: nodes.map((node) => self[node]!),
    }));
  });
  return { tree: { names, files, parent, name, line: new Uint8Array(name.length) }, sides };
}

function functionTreeOf({ tree, sides }: FrameTree): WeightedCallTree {
  const functions = identifyFunctions(tree);
  return { ...functions, self: selfByFunctionNode(functions, sumAggregates(tree, sides.flat())) };
}
