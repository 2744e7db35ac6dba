import type { Run } from "@hearth/analysis";
import { grown, WORD } from "@hearth/columns";
import { PairInterner, PrefixTree } from "@hearth/symbols";

import { FORMATS } from "../formats.ts";
import type { ProfileFile } from "../read-profile-file.ts";
import { measurementsOf, type MeasurementOptions, type TreeSink } from "./measurements.ts";

const ADDRESS_FRAME = /!0x[\da-f]+$/u;

/** All samples of one type in a file. */
export interface TypedCallTree extends Run {
  /** The kind of profile, such as `mutex`, or an empty string if the file does not state it. */
  readonly kind: string;
  readonly type: string;
  readonly unit: string;
  /** The total of each value of each sample label. */
  readonly labels: ReadonlyMap<string, ReadonlyMap<string, number>>;
}

export interface CallTrees {
  /** One tree for each sample type that has samples, in the order of the file. */
  readonly trees: readonly TypedCallTree[];
  /** Sentences that tell the user what the trees do not show. */
  readonly warnings: readonly string[];
}

/**
 * Sums a file's samples into trees, which `identifyWeightedTree` prepares for an analysis.
 *
 * @throws {InvalidArgumentError} if the file is unreadable or invalid.
 */
export function callTreesOf({ format, parts }: ProfileFile, options?: MeasurementOptions): CallTrees {
  const warnings = new Set<string>();
  const byType = new Map<string, TreeInProgress>();
  for (const measurement of measurementsOf(parts, options)) {
    const { type, unit } = measurement;
    // A query result has a fixed period instead of that of its profiles, so we treat it as unknown.
    const period = options?.isQueryResult ? 0 : measurement.period;
    const kind = FORMATS[format].statesUnits === "never" ? "" : measurement.kind;
    const key = JSON.stringify([kind, type, unit]);
    if (!byType.has(key))
      byType.set(key, { kind, type, unit, period, labels: new Map(), sink: new CallTreeSink() });
    const { sink, labels } = byType.get(key)!;
    measurement.eachLabel((name, value, amount) => {
      const totals = labels.get(name) ?? new Map<string, number>();
      labels.set(name, totals.set(value, (totals.get(value) ?? 0) + amount));
    });
    measurement.addTo(sink);
    if (measurement.hasNegativeStacks) warnings.add("Samples with negative values are not shown.");
    if (sink.hasStacklessSamples) warnings.add("Samples without a stack are not shown.");
  }
  const all = [...byType.values()];
  const trees = all
    .map((each) => {
      const { kind, type, unit, labels, sink } = each;
      return { kind, type, unit, labels, tree: sink.build(), sampleValue: sampleValueOf(each, all) };
    })
    .filter(({ tree }) => tree.parent.length > 1);
  if (trees.some(({ tree }) => tree.names.some((name) => ADDRESS_FRAME.test(name))))
    warnings.add("Some frames show addresses, because the file has no function names for them.");
  return { trees, warnings: [...warnings] };
}

interface TreeInProgress extends Pick<TypedCallTree, "kind" | "type" | "unit"> {
  readonly period: number;
  readonly labels: Map<string, Map<string, number>>;
  readonly sink: CallTreeSink;
}

/**
 * Returns the value that one sample stands for. If the file also counts its samples, we divide the
 * total by that count, because a profiler's real interval may differ from its stated period.
 */
function sampleValueOf({ kind, period, sink }: TreeInProgress, all: readonly TreeInProgress[]): number {
  const counts = all.find((each) => each.kind === kind && each.type === "samples" && each.unit === "count");
  return counts?.sink.total ? sink.total / counts.sink.total : period;
}

class CallTreeSink implements TreeSink {
  total = 0;
  /** Pairs of (name, line). */
  readonly #frames = new PairInterner();
  readonly #nodes = new PrefixTree();
  /** The index of each function, by file and then by name. */
  readonly #indexes = new Map([["", new Map([["", 0]])]]);
  readonly #names = [""];
  readonly #files = [""];
  #self = new Float64Array(1);

  constructor() {
    this.#frames.intern(0, 0);
  }

  get hasStacklessSamples(): boolean {
    return this.#self[0]! > 0;
  }

  name(text: string, file: string): number {
    if (!this.#indexes.has(file)) this.#indexes.set(file, new Map());
    const indexes = this.#indexes.get(file)!;
    if (!indexes.has(text)) {
      indexes.set(text, this.#names.push(text) - 1);
      this.#files.push(file);
    }
    return indexes.get(text)!;
  }

  child(parent: number, name: number, line: number): number {
    return this.#nodes.child(parent, this.#frames.intern(name, line));
  }

  addSelf(node: number, low: number, high: number): void {
    this.#self = grown(this.#self, node + 1);
    this.#self[node]! += low + high * WORD;
    this.total += low + high * WORD;
  }

  build(): Run["tree"] {
    const { count, parent, frame } = this.#nodes;
    const self = new Float64Array(count);
    self.set(this.#self.subarray(1, count), 1);
    return {
      names: this.#names,
      files: this.#files,
      parent: parent.subarray(0, count),
      name: frame.subarray(0, count).map((each) => this.#frames.first[each]!),
      line: frame.subarray(0, count).map((each) => this.#frames.second[each]!),
      self,
    };
  }
}
