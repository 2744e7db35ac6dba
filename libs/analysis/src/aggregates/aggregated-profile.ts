/**
 * A call tree with source positions, in columns. Node 0 is a virtual root, and parents come before
 * their children. Siblings differ in their function or in their line.
 */
export interface LineTree {
  /** The stored name and file of each function. `sourceFileOf` gives the file to show. */
  readonly names: readonly string[];
  readonly files: readonly string[];
  readonly parent: ArrayLike<number>;
  /** The function of each node, as an index into `names` and `files`. */
  readonly name: ArrayLike<number>;
  /** The line of each node, or 0 if it is unknown. */
  readonly line: ArrayLike<number>;
}

/** The sum of the profiles that one group of instances recorded in one time bucket. */
export interface Aggregate {
  /** The values of the labels that the query grouped by. Absent labels are left out. */
  readonly labels: Readonly<Record<string, string>>;
  /** Instances are hashed into a few groups, so that a large fleet has few aggregates. */
  readonly instanceGroup: number;
  readonly startMs: number;
  /** A profile counts once, even if sample labels split it into several series. */
  readonly profileCount: number;
  /** Self values in sparse form: node `nodes[i]` has `values[i]`. A node may occur twice. */
  readonly nodes: ArrayLike<number>;
  readonly values: ArrayLike<number>;
  /** The value of one sample, if it is known. Stored profiles don't have it. */
  readonly sampleValue?: number;
  /** In an estimate, the most that one sample stands for. It is the same for a whole selection. */
  readonly samplingInterval?: number;
}

/** Aggregates that share one tree. No two have the same labels, instance group and start. */
export interface AggregatedProfile {
  readonly tree: LineTree;
  readonly aggregates: readonly Aggregate[];
}

/** Returns the self value of each node of the tree, summed over the aggregates. */
export function sumAggregates(tree: LineTree, aggregates: readonly Aggregate[]): Float64Array {
  const self = new Float64Array(tree.parent.length);
  for (const { nodes, values } of aggregates)
    for (let i = 0; i < nodes.length; i++) self[nodes[i]!]! += values[i]!;
  return self;
}

/**
 * Returns the self value of each node for two sets of aggregates: `olderAggregates` and all others,
 * or by default those of the first and the last time bucket.
 */
export function oldestAndNewest(
  tree: LineTree,
  aggregates: readonly Aggregate[],
  olderAggregates?: readonly Aggregate[],
): { older: Float64Array; newer: Float64Array } {
  const times = aggregates.map(({ startMs }) => startMs).sort((a, b) => a - b);
  const older = new Set(olderAggregates ?? aggregates.filter(({ startMs }) => startMs === times[0]));
  const newer = aggregates.filter((aggregate) =>
    olderAggregates ? !older.has(aggregate) : aggregate.startMs === times.at(-1),
  );
  return { older: sumAggregates(tree, [...older]), newer: sumAggregates(tree, newer) };
}
