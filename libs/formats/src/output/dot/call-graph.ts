import { hash } from "node:crypto";
import { posix } from "node:path";
import { compareBytes } from "@hearth/labels";
import type { Location, Profile } from "@hearth/proto/google/v1";

const MAX_TEXT_LENGTH = 500;

/** A graph of the calls in a profile. Each node is one source line in a function. */
export interface CallGraph {
  readonly nodes: readonly CallNode[];
  /** The sum of all samples, including those whose nodes were left out of the graph. */
  readonly total: number;
}

/** A stack frame, which identifies one source line in a function. */
export interface Frame {
  /** The instruction address, or 0 if it is unknown. */
  readonly address: bigint;
  readonly name: string;
  readonly file: string;
  readonly line: bigint;
  /** The path of the binary. It is filled in only if the function name is unknown. */
  readonly binary: string;
}

export interface CallNode {
  readonly frame: Frame;
  /** A human-readable key that identifies the node. */
  readonly key: string;
  /** Sum of the samples whose leaf is this node. */
  flat: number;
  /**
   * The sum of the samples whose stack contains this node. A sample is counted once, even if the
   * node appears in its stack several times.
   */
  cumulative: number;
  readonly callers: Map<CallNode, CallEdge>;
  readonly callees: Map<CallNode, CallEdge>;
}

export interface CallEdge {
  readonly caller: CallNode;
  readonly callee: CallNode;
  weight: number;
  /** True if the edge stands for an indirect call through nodes that were left out of the graph. */
  isResidual: boolean;
  /** True if every call on this edge was inlined. */
  isInlined: boolean;
}

/**
 * Builds the call graph for the profile's first sample type.
 *
 * @param kept - the keys of the nodes to include. By default, all nodes are included. When a node
 *   is left out, its callers are connected directly to its callees.
 */
function buildCallGraph(profile: Profile, kept?: ReadonlySet<string>): CallGraph {
  const builder = new CallGraphBuilder(profile, kept);
  let total = 0;
  for (const { locationId, value } of profile.sample) {
    const weight = Number(value[0] ?? 0n);
    total += weight;
    if (weight !== 0) builder.add(locationId, weight);
  }
  return { nodes: builder.nodes(), total };
}

/** One frame in a stack, with its graph node unless the frame was left out of the graph. */
interface Step {
  readonly node: CallNode | undefined;
  readonly isInlined: boolean;
}

class CallGraphBuilder {
  readonly #strings: readonly string[];
  readonly #functions: ReadonlyMap<bigint, Profile["function"][number]>;
  readonly #mappings: ReadonlyMap<bigint, Profile["mapping"][number]>;
  readonly #kept: ReadonlySet<string> | undefined;
  readonly #nodes = new Map<string, CallNode>();
  /** Maps each location ID to the frames at that location, starting with the outermost call. */
  readonly #steps: ReadonlyMap<bigint, readonly Step[]>;

  constructor(profile: Profile, kept: ReadonlySet<string> | undefined) {
    this.#strings = profile.stringTable.map(clipped);
    this.#functions = new Map(profile.function.map((fn) => [fn.id, fn]));
    this.#mappings = new Map(profile.mapping.map((mapping) => [mapping.id, mapping]));
    this.#kept = kept;
    this.#steps = new Map(profile.location.map((location) => [location.id, this.#stepsOf(location)]));
  }

  nodes(): CallNode[] {
    return [...this.#nodes.values()].filter(({ cumulative }) => cumulative !== 0);
  }

  /**
   * Adds one sample to the graph.
   *
   * @param locationIds - the sample's stack, ordered from the leaf to the root.
   */
  add(locationIds: readonly bigint[], weight: number): void {
    const seen = new Set<CallNode | CallEdge>();
    let caller: CallNode | undefined;
    let isResidual = false;
    for (const { node, isInlined } of locationIds.toReversed().flatMap((id) => this.#steps.get(id) ?? [])) {
      if (!node) {
        isResidual = true;
        continue;
      }
      if (isNew(seen, node)) node.cumulative += weight;
      // Don't add an edge from a node to itself. `seen` ensures that a recursive stack adds its
      // weight to each edge only once.
      if (caller && caller !== node)
        addCall({ caller, callee: node }, { weight, isResidual, isInlined }, seen);
      caller = node;
      isResidual = false;
    }
    if (caller && !isResidual) caller.flat += weight;
  }

  #stepsOf({ line: lines, address, mappingId }: Location): Step[] {
    const binary = this.#text(this.#mappings.get(mappingId)?.filename);
    if (lines.length === 0) {
      return [{ node: this.#node({ address, name: "", file: "", line: 0n, binary }), isInlined: false }];
    }
    const innermostFirst = lines.map(({ functionId, line }, index): Step => {
      const fn = this.#functions.get(functionId);
      const name = this.#text(fn?.name);
      const file = this.#text(fn?.filename);
      const frame = {
        address,
        name,
        file: file === "" ? "" : posix.normalize(file),
        line,
        binary: name === "" ? binary : "",
      };
      return { node: this.#node(frame), isInlined: index < lines.length - 1 };
    });
    return innermostFirst.reverse();
  }

  #text(index: bigint | undefined): string {
    return this.#strings[Number(index ?? 0n)] ?? "";
  }

  #node(frame: Frame): CallNode | undefined {
    const key = frameText(frame);
    if (this.#kept && !this.#kept.has(key)) return undefined;
    let node = this.#nodes.get(key);
    if (!node) {
      node = { frame, key, flat: 0, cumulative: 0, callers: new Map(), callees: new Map() };
      this.#nodes.set(key, node);
    }
    return node;
  }
}

/** Adds a call's weight to the edge from `caller` to `callee`, at most once per sample. */
function addCall(
  { caller, callee }: Pick<CallEdge, "caller" | "callee">,
  call: Pick<CallEdge, "weight" | "isResidual" | "isInlined">,
  seen: Set<CallNode | CallEdge>,
): void {
  const known = caller.callees.get(callee);
  if (!known) {
    const edge = { caller, callee, ...call };
    caller.callees.set(callee, edge);
    callee.callers.set(caller, edge);
    seen.add(edge);
    return;
  }
  if (!isNew(seen, known)) return;
  known.weight += call.weight;
  known.isResidual ||= call.isResidual;
  known.isInlined &&= call.isInlined;
}

/**
 * Leaves out the middle of a long name. A graph repeats a name for each of its addresses and in
 * each of their edges, so long names would make a small profile huge. A hash takes the place of the
 * middle, which keeps different names apart.
 */
export function clipped(text: string): string {
  if (text.length <= MAX_TEXT_LENGTH) return text;
  const half = MAX_TEXT_LENGTH / 2 - 5;
  return `${text.slice(0, half)}…${hash("sha256", text).slice(0, 8)}…${text.slice(-half)}`.toWellFormed();
}

function isNew<T>(seen: Set<T>, item: T): boolean {
  if (seen.has(item)) return false;
  seen.add(item);
  return true;
}

/**
 * Returns the parts of a frame's display name: the address, the function and the file, leaving out
 * any that are unknown. If both the function and the file are unknown, the name of the binary is
 * used instead.
 */
export function frameParts(frame: Frame): string[] {
  const { address, name, file, line, binary } = frame;
  const parts = [address === 0n ? "" : address.toString(16).padStart(16, "0"), name].filter(Boolean);
  if (line !== 0n) return [...parts, `${file}:${line}`];
  if (file !== "") return [...parts, file];
  if (name !== "") return parts;
  return [...parts, binary === "" ? "<unknown>" : `[${posix.basename(binary)}]`];
}

export function frameText(frame: Frame): string {
  return frameParts(frame).join(" ");
}

export interface DrawnGraph extends CallGraph {
  /** The number of nodes that the graph had before it was trimmed. */
  readonly nodeCount: number;
}

/**
 * Builds the call graph, trims it to the `maxNodes` highest-ranked nodes and removes redundant
 * edges. The nodes are returned in the order defined by {@link byEntropyScore}.
 */
export function selectGraph(profile: Profile, maxNodes: number): DrawnGraph {
  const whole = buildCallGraph(profile);
  const ranked = byEntropyScore(whole.nodes);
  const kept = ranked.slice(0, maxNodes);
  const isWhole = kept.length === ranked.length;
  const nodes = isWhole
    ? ranked
    : byEntropyScore(buildCallGraph(profile, new Set(kept.map(({ key }) => key))).nodes);
  removeRedundantEdges(nodes);
  return { nodes, total: whole.total, nodeCount: whole.nodes.length };
}

/**
 * Sorts nodes from most to least interesting. Nodes where calls branch reveal the most about a
 * program, so the score is based on a node's cumulative value multiplied by how much it branches. A
 * node that only passes calls from one caller to one callee scores low, however large its
 * cumulative value is.
 */
function byEntropyScore(nodes: readonly CallNode[]): CallNode[] {
  const scored = nodes.map((node) => ({ node, score: entropyScore(node) }));
  return scored
    .sort((a, b) => b.score - a.score || compareBytes(a.node.key, b.node.key))
    .map(({ node }) => node);
}

function entropyScore({ callers, callees, flat, cumulative }: CallNode): number {
  const spread = branching([...callers.values()], 0) + branching([...callees.values()], flat);
  return Math.trunc(spread * cumulative) + flat;
}

/**
 * Measures how much a node branches. The result is the entropy, in bits, of the node's edge weights
 * together with its `self` value. Returns 1 if there are no edges.
 */
function branching(edges: readonly CallEdge[], self: number): number {
  if (edges.length === 0) return 1;
  const weights = [...edges.map(({ weight }) => weight), self].filter((weight) => weight > 0);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  return weights.reduce((bits, weight) => bits - (weight / total) * Math.log2(weight / total), 0);
}

/** Sorts edges, heaviest first. */
export function byWeight(edges: Iterable<CallEdge>): CallEdge[] {
  return [...edges].sort(
    (a, b) =>
      b.weight - a.weight ||
      compareBytes(a.caller.key, b.caller.key) ||
      compareBytes(a.callee.key, b.callee.key),
  );
}

/**
 * Removes residual edges (edges that pass through omitted nodes) whose endpoints are already
 * connected by another path. We check each node's incoming edges from lightest to heaviest, and
 * stop at the first edge that is not residual.
 */
function removeRedundantEdges(nodes: readonly CallNode[]): void {
  for (const node of nodes.toReversed()) {
    for (const edge of byWeight(node.callers.values()).reverse()) {
      if (!edge.isResidual) break;
      if (!hasOtherPath(edge)) continue;
      edge.caller.callees.delete(edge.callee);
      edge.callee.callers.delete(edge.caller);
    }
  }
}

function hasOtherPath(edge: CallEdge): boolean {
  const seen = new Set([edge.callee]);
  // This is a breadth-first search that uses `seen` as its queue: iterating over a Set also visits
  // the nodes added during the loop.
  for (const node of seen) {
    for (const other of node.callers.values()) {
      if (other === edge) continue;
      if (other.caller === edge.caller && !seen.has(other.caller)) return true;
      seen.add(other.caller);
    }
  }
  return false;
}
