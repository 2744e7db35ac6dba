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
export interface Cell {
  /** The values of the labels that the query grouped by. Absent labels are left out. */
  readonly labels: Readonly<Record<string, string>>;
  /** The group of instances. A hash forms a few groups, so that a large fleet has few cells. */
  readonly slot: number;
  readonly startMs: number;
  /** A profile counts once, even if sample labels split it into several series. */
  readonly profileCount: number;
  /** Self values in sparse form: node `nodes[i]` has `values[i]`. A node may occur twice. */
  readonly nodes: ArrayLike<number>;
  readonly values: ArrayLike<number>;
  /** The value of one sample, if it is known. Stored profiles don't have it. */
  readonly sampleValue?: number;
  /** In an estimate, the most that one sample stands for. All cells of a selection share it. */
  readonly samplingInterval?: number;
}

/** Cells that share one tree. No two cells have the same labels, slot and start. */
export interface CellProfile {
  readonly tree: LineTree;
  readonly cells: readonly Cell[];
}

/** Returns the self value of each node of the tree, summed over the cells. */
export function sumCells(tree: LineTree, cells: readonly Cell[]): Float64Array {
  const self = new Float64Array(tree.parent.length);
  for (const { nodes, values } of cells)
    for (let i = 0; i < nodes.length; i++) self[nodes[i]!]! += values[i]!;
  return self;
}

/** Sums the two sides of a comparison, or else the first and the last time bucket. */
export function oldestAndNewest(
  tree: LineTree,
  cells: readonly Cell[],
  olderCells?: readonly Cell[],
): { older: Float64Array; newer: Float64Array } {
  const times = cells.map(({ startMs }) => startMs).sort((a, b) => a - b);
  const older = new Set(olderCells ?? cells.filter(({ startMs }) => startMs === times[0]));
  const newer = cells.filter((cell) => (olderCells ? !older.has(cell) : cell.startMs === times.at(-1)));
  return { older: sumCells(tree, [...older]), newer: sumCells(tree, newer) };
}
