import { WORD } from "@hearth/columns";
import { decodeProfileColumns, type ProfileColumns, profilesInRow } from "@hearth/profile";

import { type Aggregate, type AggregatedProfile, type LineTree, LineTreeBuilder } from "../index.ts";
import { finalInstanceGroups, INSTANCE_GROUP_LABEL, WEIGHTED_GROUP } from "../aggregates/aggregate-layout.ts";

/** The `columns` of the backends' `AggregatesReport` messages for one selection. */
export type EncodedAggregates = readonly Uint8Array[];

/** One backend's share of an aggregate. */
interface PartialAggregate extends Aggregate {
  /** The labels as JSON, for sorting and grouping. */
  readonly group: string;
  readonly nodes: Uint32Array;
  readonly values: Float64Array;
}

/** Merges one selection's reports. The result is sorted by labels, start and instance group. */
export function decodeAggregates(reports: EncodedAggregates): AggregatedProfile {
  const { tree, sides } = decodeSides([reports]);
  return { tree, aggregates: sides[0]! };
}

/**
 * Like {@link decodeAggregates}, for the sides of a comparison, which share one tree. Normal
 * aggregates hold whole profiles. `weighted` has each side's extra aggregates, marked by
 * {@link WEIGHTED_GROUP}, which sum all profiles again, each by the share of its duration that lies
 * in the range.
 */
export function decodeSides(encoded: readonly EncodedAggregates[]): {
  tree: LineTree;
  sides: Aggregate[][];
  weighted: Aggregate[][];
} {
  const builder = new LineTreeBuilder();
  const all = encoded.map((reports) =>
    reports.flatMap((report) => partialAggregatesOf(decodeProfileColumns(report), builder)),
  );
  return {
    tree: builder.build(),
    sides: all.map((aggregates) =>
      joinPartialAggregates(aggregates.filter(({ instanceGroup }) => instanceGroup !== WEIGHTED_GROUP)),
    ),
    weighted: all.map((aggregates) =>
      aggregates.filter(({ instanceGroup }) => instanceGroup === WEIGHTED_GROUP),
    ),
  };
}

function partialAggregatesOf(
  { series, rows, samples, symbols }: ProfileColumns,
  builder: LineTreeBuilder,
): PartialAggregate[] {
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
    const { [INSTANCE_GROUP_LABEL]: instanceGroup = "0", ...labels } = Object.fromEntries(
      one.labels.map(({ name, value }) => [name, value]),
    );
    return { labels, group: JSON.stringify(labels), instanceGroup: Number(instanceGroup) };
  });
  return Array.from(rows.series, (group, row) => ({
    ...groups[group]!,
    startMs: rows.timeMs[row]!,
    profileCount: profilesInRow(rows, row),
    nodes: nodes.subarray(rows.firstSample[row], rows.firstSample[row + 1]),
    values: values.subarray(rows.firstSample[row], rows.firstSample[row + 1]),
  }));
}

function joinPartialAggregates(partials: readonly PartialAggregate[]): Aggregate[] {
  // A backend sees only some of the instances, so its instance group numbers are provisional.
  const instanceGroups = finalInstanceGroups(partials.map(({ instanceGroup }) => instanceGroup));
  const sorted = partials
    .map((partial) => ({ ...partial, instanceGroup: instanceGroups.get(partial.instanceGroup)! }))
    .sort((a, b) =>
      a.group < b.group
        ? -1
        : a.group > b.group
          ? 1
          : a.startMs - b.startMs || a.instanceGroup - b.instanceGroup,
    );
  const byAggregate = Map.groupBy(
    sorted,
    ({ group, startMs, instanceGroup }) => `${startMs} ${instanceGroup} ${group}`,
  );
  return Array.from(byAggregate.values(), joinAggregate);
}

function joinAggregate(partials: readonly PartialAggregate[]): Aggregate {
  const { group: _, ...first } = partials[0]!;
  if (partials.length === 1) return first;
  const length = partials.reduce((sum, { nodes }) => sum + nodes.length, 0);
  const aggregate = {
    ...first,
    profileCount: 0,
    nodes: new Uint32Array(length),
    values: new Float64Array(length),
  };
  let at = 0;
  for (const { profileCount, nodes, values } of partials) {
    aggregate.profileCount += profileCount;
    aggregate.nodes.set(nodes, at);
    aggregate.values.set(values, at);
    at += nodes.length;
  }
  return aggregate;
}
