import { type Cell, type CellProfile, type LineTree, LineTreeBuilder } from "@hearth/analysis";
import { finalSlots, SLOT_LABEL, WEIGHTED_SLOT } from "@hearth/analysis/cell-layout";
import { WORD } from "@hearth/columns";
import { decodeProfileColumns, type ProfileColumns, profilesInRow } from "@hearth/profile";

/*
 * Statistics work on cells. A cell has the sums by stack trace of the profiles with the same
 * labels, time bucket and slot. A slot is one of up to eight groups of instances.
 */

/** The `columns` of the backends' `CellsReport` messages for one selection. */
export type EncodedCells = readonly Uint8Array[];

/** One backend's share of a cell. */
interface PartialCell extends Cell {
  /** The labels as JSON, for sorting and grouping. */
  readonly group: string;
  readonly nodes: Uint32Array;
  readonly values: Float64Array;
}

/** Merges the reports of one selection. Cells are sorted by their labels, start and slot. */
export function decodeCells(reports: EncodedCells): CellProfile {
  const { tree, sides } = decodeCellsOfSides([reports]);
  return { tree, cells: sides[0]! };
}

/**
 * Like {@link decodeCells}, for the sides of a comparison, which share one tree. Normal cells hold
 * whole profiles. `weighted` has each side's extra cells, marked by {@link WEIGHTED_SLOT}, which
 * sum all profiles again, each by the share of its duration that lies in the range.
 */
export function decodeCellsOfSides(encoded: readonly EncodedCells[]): {
  tree: LineTree;
  sides: Cell[][];
  weighted: Cell[][];
} {
  const builder = new LineTreeBuilder();
  const all = encoded.map((reports) =>
    reports.flatMap((report) => partialCellsOf(decodeProfileColumns(report), builder)),
  );
  return {
    tree: builder.build(),
    sides: all.map((cells) => joinPartialCells(cells.filter(({ slot }) => slot !== WEIGHTED_SLOT))),
    weighted: all.map((cells) => cells.filter(({ slot }) => slot === WEIGHTED_SLOT)),
  };
}

function partialCellsOf(
  { series, rows, samples, symbols }: ProfileColumns,
  builder: LineTreeBuilder,
): PartialCell[] {
  const nodeOf = builder.merge(symbols);
  const {
    stacktrace,
    value: { low, high },
  } = samples;
  const nodes = new Uint32Array(samples.count);
  const values = new Float64Array(samples.count);
  for (let i = 0; i < nodes.length; i++) {
    nodes[i] = nodeOf[stacktrace[i]!]!;
    // As in a flame graph, a sample without frames does not count.
    if (nodes[i] !== 0) values[i] = low[i]! + (high ? high[i]! * WORD : 0);
  }
  const groups = series.map((one) => {
    const { [SLOT_LABEL]: slot = "0", ...labels } = Object.fromEntries(
      one.labels.map(({ name, value }) => [name, value]),
    );
    return { labels, group: JSON.stringify(labels), slot: Number(slot) };
  });
  return Array.from(rows.series, (group, row) => ({
    ...groups[group]!,
    startMs: rows.timeMs[row]!,
    profileCount: profilesInRow(rows, row),
    nodes: nodes.subarray(rows.firstSample[row], rows.firstSample[row + 1]),
    values: values.subarray(rows.firstSample[row], rows.firstSample[row + 1]),
  }));
}

function joinPartialCells(partials: readonly PartialCell[]): Cell[] {
  // A backend sees only some of the instances, so its slot numbers are provisional.
  const slots = finalSlots(partials.map(({ slot }) => slot));
  const sorted = partials
    .map((partial) => ({ ...partial, slot: slots.get(partial.slot)! }))
    .sort((a, b) =>
      a.group < b.group ? -1 : a.group > b.group ? 1 : a.startMs - b.startMs || a.slot - b.slot,
    );
  const byCell = Map.groupBy(sorted, ({ group, startMs, slot }) => `${startMs} ${slot} ${group}`);
  return Array.from(byCell.values(), joinCell);
}

function joinCell(partials: readonly PartialCell[]): Cell {
  const { group: _, ...first } = partials[0]!;
  if (partials.length === 1) return first;
  const length = partials.reduce((sum, { nodes }) => sum + nodes.length, 0);
  const cell = {
    ...first,
    profileCount: 0,
    nodes: new Uint32Array(length),
    values: new Float64Array(length),
  };
  let at = 0;
  for (const { profileCount, nodes, values } of partials) {
    cell.profileCount += profileCount;
    cell.nodes.set(nodes, at);
    cell.values.set(values, at);
    at += nodes.length;
  }
  return cell;
}
