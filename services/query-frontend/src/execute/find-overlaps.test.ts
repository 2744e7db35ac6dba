import type { LabeledUsage } from "@hearth/analysis/usage";
import { describe, expect, it } from "@jest/globals";

import { findOverlaps } from "./find-overlaps.ts";

const MINUTE_MS = 60_000;

interface Sketch {
  readonly labels: Readonly<Record<string, string>>;
  readonly minutes?: readonly [from: number, to: number];
  readonly cores?: number;
}

function usageOf({ labels, minutes: [from, to] = [0, 60], cores = 1 }: Sketch): LabeledUsage {
  const [firstMs, lastMs] = [from * MINUTE_MS, to * MINUTE_MS - 10_000];
  const total = cores * (to - from);
  return {
    labels: { service_name: "web", ...labels },
    total,
    profileCount: 1,
    firstMs,
    lastMs,
    intervalMs: 10_000,
    sums: [total],
    counts: [1],
  };
}

const inPod = (pod: string, container = "app", more: Partial<Sketch> = {}): Sketch => ({
  ...more,
  labels: {
    "k8s.namespace.name": "shop",
    "k8s.pod.name": pod,
    "k8s.container.name": container,
    ...more.labels,
  },
});

describe("findOverlaps", () => {
  it.each<{ name: string; ebpf: Sketch[]; preferred: Sketch[]; want: string[] }>([
    {
      name: "an SDK without a pod label covers the service",
      ebpf: [inPod("a"), inPod("b")],
      preferred: [{ labels: {} }],
      want: ["web app whole"],
    },
    {
      name: "an SDK of another service covers nothing",
      ebpf: [inPod("a")],
      preferred: [{ labels: { service_name: "api" } }],
      want: [],
    },
    {
      name: "an SDK in another namespace covers nothing",
      ebpf: [inPod("a")],
      preferred: [{ labels: { namespace: "staging" } }, { labels: { namespace: "staging", pod: "a" } }],
      want: [],
    },
    {
      name: "the scraper covers its pod under another name",
      ebpf: [inPod("a")],
      preferred: [{ labels: { service_name: "shop/app", namespace: "shop", pod: "a", container: "app" } }],
      want: ["web app whole"],
    },
    {
      name: "only the pods that have an SDK are covered",
      ebpf: [inPod("a"), inPod("b")],
      preferred: [{ labels: { pod: "a" } }, { labels: { pod: "c" } }],
      want: ["web app a"],
    },
    {
      name: "a host name is the pod's name",
      ebpf: [inPod("a"), inPod("b")],
      preferred: [{ labels: { hostname: "b" } }, { labels: { hostname: "c" } }],
      want: ["web app b"],
    },
    {
      name: "a host name that is no pod says nothing",
      ebpf: [inPod("a")],
      preferred: [{ labels: { hostname: "node-1" } }],
      want: ["web app whole"],
    },
    {
      name: "a sidecar stays",
      ebpf: [inPod("a", "istio-proxy", { labels: { service_name: "web/istio-proxy" } })],
      preferred: [{ labels: { pod: "a" } }],
      want: [],
    },
    {
      name: "among unknown containers, the one with the SDK's CPU time is covered",
      ebpf: [inPod("a", "shipper", { cores: 3 }), inPod("a", "rails", { cores: 1.1 })],
      preferred: [{ labels: { pod: "a" } }],
      want: ["web rails"],
    },
    {
      name: "a host without pods is covered by the service's name",
      ebpf: [{ labels: {} }],
      preferred: [{ labels: { instance: "10.0.0.1:6060" } }],
      want: ["web whole"],
    },
  ])("$name", ({ ebpf, preferred, want }) => {
    const overlaps = findOverlaps({ ebpf: ebpf.map(usageOf), preferred: preferred.map(usageOf) });
    expect(
      overlaps.map(({ serviceName, labels, isWhole }) =>
        [serviceName, labels["k8s.container.name"], labels["k8s.pod.name"], isWhole && "whole"]
          .filter(Boolean)
          .join(" "),
      ),
    ).toEqual(want);
  });

  it("covers only the times at which the other source ran", () => {
    const preferred: Sketch[] = [
      { labels: { instance: "x" }, minutes: [10, 20] },
      { labels: { instance: "y" }, minutes: [20, 30] },
      { labels: { instance: "z" }, minutes: [50, 60] },
    ];
    const overlaps = findOverlaps({ ebpf: [usageOf(inPod("a"))], preferred: preferred.map(usageOf) });
    expect(overlaps.map(({ startMs, endMs }) => [startMs / MINUTE_MS, endMs / MINUTE_MS])).toEqual([
      [9.5, 30.5],
      [49.5, 60.5],
    ]);
  });
});
