import { INSTANCE_LABELS, VERSION_LABELS } from "@hearth/labels/identity";

interface LabelTotals {
  readonly name: string;
  readonly valueCount: number;
  readonly values: readonly { readonly total: number }[];
}

/** The labels in each list often identify the same thing. The most readable ones come first. */
const ALIASES: readonly (readonly string[])[] = [
  [...INSTANCE_LABELS, "k8s.pod.uid", "k8s_pod_uid", "k8s.pod.ip", "k8s.node.name"],
  [
    ...VERSION_LABELS,
    "container.image.tag",
    "container.image.tags",
    "container.image.repo_digests",
    "k8s.replicaset.name",
    "pod_template_hash",
  ],
  ["process.executable.name", "process.executable.path"],
];

/**
 * Removes each label that groups the profiles exactly as a more readable one does. For example, of
 * a pod's name, its UID and the ID of its only container, only the name is kept.
 */
export function withoutRedundantLabels<Label extends LabelTotals>(labels: readonly Label[]): Label[] {
  const totalsOf = ({ valueCount, values }: Label): string =>
    `${valueCount} ${values
      .map(({ total }) => total.toPrecision(9))
      .sort()
      .join()}`;
  const redundant = new Set(
    ALIASES.flatMap((names) => {
      const present = names.flatMap((name) =>
        labels.filter((each) => each.name === name && each.valueCount > 1),
      );
      return [...Map.groupBy(present, totalsOf).values()].flatMap((same) => same.slice(1));
    }),
  );
  return labels.filter((label) => !redundant.has(label));
}
