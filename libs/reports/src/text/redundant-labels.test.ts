import { expect, it } from "@jest/globals";

import { withoutRedundantLabels } from "./redundant-labels.ts";

it.each<{ name: string; labels: Record<string, number[]>; want: string[] }>([
  {
    name: "a pod's name stands for its IDs",
    labels: { "container.id": [3, 1], "k8s.pod.name": [1, 3], "k8s.pod.uid": [3, 1] },
    want: ["k8s.pod.name"],
  },
  {
    name: "a restarted container is a split of its own",
    labels: { "container.id": [2, 1, 1], "k8s.pod.name": [3, 1] },
    want: ["container.id", "k8s.pod.name"],
  },
  {
    name: "a version stands for its image",
    labels: { "container.image.tag": [3, 1], "service.version": [3, 1] },
    want: ["service.version"],
  },
  {
    name: "labels of different things stay, even if their totals agree",
    labels: { pod: [3, 1], region: [3, 1], version: [3, 1] },
    want: ["pod", "region", "version"],
  },
])("$name", ({ labels, want }) => {
  const splits = Object.entries(labels).map(([name, totals]) => ({
    name,
    valueCount: totals.length,
    values: totals.map((total) => ({ total })),
  }));
  expect(withoutRedundantLabels(splits).map(({ name }) => name)).toEqual(want);
});
