import { instanceKey, sampleInstances } from "@hearth/analysis/usage";
import { type Label, type Labels, labelsOf, type SeriesIndex } from "@hearth/labels";
import { identifyingLabels } from "@hearth/labels/identity";

/**
 * Groups series by instance. A group has the labels that all of its series have in common, so
 * `region` stays, while `endpoint` and `request_id` go.
 */
export class InstanceGroups {
  readonly #common = new Map<string, Label[]>();

  /** Returns a function that gives each series the labels of its group, which may shrink later. */
  labeler(index: SeriesIndex): (position: number) => Labels {
    const names = index.columns.map(({ name }) => name).filter((name) => !name.startsWith("__"));
    const identifying = identifyingLabels(names);
    return (position) => {
      const key = JSON.stringify(labelsOf(index, position, identifying));
      if (!this.#common.has(key)) this.#common.set(key, [...labelsOf(index, position, names)]);
      const common = this.#common.get(key)!;
      const own = recordOf(labelsOf(index, position));
      common.splice(0, Infinity, ...common.filter(({ name, value }) => own[name] === value));
      return common;
    };
  }

  /** Returns a sample of the groups, each keyed by its labels as a JSON object. */
  group<Series extends { readonly labels: Labels }>(series: readonly Series[]): Map<string, Series[]> {
    const groups = Map.groupBy(series, ({ labels }) => labels);
    const sampled = sampleInstances(groups, ([labels]) => instanceKey(recordOf(labels)));
    return new Map(sampled.map(([labels, own]) => [JSON.stringify(recordOf(labels)), own]));
  }
}

function recordOf(labels: Labels): Record<string, string> {
  return Object.fromEntries(labels.map(({ name, value }) => [name, value]));
}
