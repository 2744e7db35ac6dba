import type { Recording } from "@hearth/analysis/usage";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { findOverlaps, type Overlap } from "./find-overlaps.ts";

interface Sketch {
  readonly labels: Readonly<Record<string, string>>;
  readonly minutes?: readonly [from: number, to: number];
  readonly cores?: number;
  readonly share?: number;
}

function usageOf({ labels, minutes: [from, to] = [0, 60], cores = 1, share = 1 }: Sketch): Recording {
  return {
    labels: { service_name: "web", ...labels },
    total: cores * (to - from) * share,
    intervalMs: 10_000,
    periods: [{ startMs: from * MINUTE_MS, endMs: to * MINUTE_MS, share }],
  };
}

const overlapsOf = (ebpf: Sketch[], preferred: Sketch[]): Overlap[] =>
  findOverlaps({ ebpf: ebpf.map(usageOf), preferred: preferred.map(usageOf) });

/** Applies the overlaps as a backend does, and returns the hidden minutes of each eBPF sketch. */
function hiddenMinutes(ebpf: Sketch[], preferred: Sketch[]): number[] {
  const overlaps = overlapsOf(ebpf, preferred);
  return ebpf.map(usageOf).map(({ labels, periods: [period] }) =>
    overlaps
      .filter((each) => Object.entries(each.labels).every(([name, value]) => (labels[name] ?? "") === value))
      .filter(({ except }) => except.every(({ name, value }) => (labels[name] ?? "") !== value))
      .map(({ startMs, endMs }) => Math.min(endMs, period!.endMs) - Math.max(startMs, period!.startMs))
      .reduce((sum, ms) => sum + Math.max(0, ms) / MINUTE_MS, 0),
  );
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
      want: ["web whole"],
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
      want: ["web whole"],
    },
    {
      name: "only the pods that have an SDK are covered",
      ebpf: [inPod("a"), inPod("b")],
      preferred: [{ labels: { pod: "a" } }, { labels: { pod: "c" } }],
      want: ["web app -b"],
    },
    {
      name: "a host name is the pod's name",
      ebpf: [inPod("a"), inPod("b")],
      preferred: [{ labels: { hostname: "b" } }, { labels: { hostname: "c" } }],
      want: ["web app -a"],
    },
    {
      name: "a host name that is no pod says nothing",
      ebpf: [inPod("a")],
      preferred: [{ labels: { hostname: "node-1" } }],
      want: ["web whole"],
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
      overlaps.map(({ serviceName, labels, except, isWhole }) =>
        [
          serviceName,
          labels["k8s.container.name"],
          labels["k8s.pod.name"],
          ...except.map(({ value }) => `-${value}`),
          isWhole && "whole",
        ]
          .filter(Boolean)
          .join(" "),
      ),
    ).toEqual(want);
  });

  const sdk = (more: Partial<Sketch> = {}): Sketch => ({ ...more, labels: { pod: "a", ...more.labels } });
  const program = (name: string, cores: number, more: Partial<Sketch> = {}): Sketch =>
    inPod("a", "app", { cores, labels: { "process.executable.name": name }, ...more });
  const staging = (cores: number): Sketch =>
    inPod("a", "app", { cores, labels: { "k8s.namespace.name": "staging" } });

  it.each<[name: string, ebpf: Sketch[], preferred: Sketch[], want: number[]]>([
    [
      "nothing in gaps",
      [inPod("a")],
      [sdk({ minutes: [0, 1] }), sdk({ minutes: [1.25, 9.25] }), sdk({ minutes: [50, 55] })],
      [14],
    ],
    [
      "nothing in one pod's gap",
      [inPod("a"), inPod("b")],
      [sdk({ minutes: [0, 50] }), sdk({ labels: { pod: "b" } })],
      [50, 60],
    ],
    ["the seconds around an SDK's life", [inPod("a")], [sdk({ minutes: [0.25, 59.75] })], [60]],
    [
      "no busier helper",
      [program("ffmpeg", 2), program("server", 1)],
      [sdk({ labels: { container: "app" } })],
      [0, 60],
    ],
    ["no small helper", [program("sh", 0.05), program("server", 0.9)], [sdk()], [0, 60]],
    [
      "the SDK's runtime",
      [program("ffmpeg", 1), program("python3", 2)],
      [sdk({ labels: { pyroscope_spy: "pyspy" } })],
      [0, 60],
    ],
    ["the executable with the service's name", [program("gzip", 1), program("web", 1)], [sdk()], [0, 60]],
    [
      "all forked workers",
      [program("gzip", 1), program("ruby", 2)],
      ["1", "2"].map((instance) => sdk({ labels: { instance } })),
      [0, 60],
    ],
    ["no workers if only their parent has an SDK", [program("ruby", 4)], [sdk({ cores: 0.01 })], [0]],
    [
      "two programs with an SDK each",
      [program("x", 1), program("y", 1)],
      [sdk(), sdk({ labels: { service_name: "jobs" } })],
      [60, 60],
    ],
    [
      "a renamed executable",
      [program("v1", 1, { minutes: [0, 55] }), program("v2", 1, { minutes: [55, 60] })],
      [sdk()],
      [55, 5],
    ],
    ["no namesake with other CPU time", [inPod("a"), staging(2)], [sdk({ cores: 2.1 })], [0, 60]],
    ["one of two equal namesakes", [inPod("a"), staging(1)], [sdk()], [60, 0]],
    [
      "the named namespace",
      [inPod("a"), staging(1)],
      [sdk({ labels: { k8s_namespace_name: "staging" } })],
      [0, 60],
    ],
    ["both namesakes if both have the SDK", [inPod("a"), staging(0.2)], [sdk({ cores: 1.2 })], [60, 60]],
    [
      "one namespace for an SDK without labels",
      [inPod("a"), inPod("b"), staging(1)],
      [{ labels: {}, cores: 2 }],
      [60, 60, 0],
    ],
    [
      "no pod that only claims the namespace",
      [inPod("a", "app", { labels: { namespace: "prod" } })],
      [sdk({ labels: { namespace: "prod" } })],
      [0],
    ],
    [
      "a program that works in bursts",
      [inPod("a", "app", { minutes: [30, 30.125], cores: 8 })],
      [sdk({ minutes: [30, 31] })],
      [0.125],
    ],
    [
      "no other host",
      ["x", "y"].map((host) => ({ labels: { "host.name": host } })),
      [{ labels: { hostname: "y" } }],
      [0, 60],
    ],
    ["a sum that is mostly duplicated", [inPod("a")], [sdk({ share: 0.6 })], [60]],
    ["no sum that is mostly unique", [inPod("a")], [sdk({ share: 0.4 })], [0]],
    ["the sum of a brief pod", [inPod("a", "app", { share: 0.2 })], [sdk({ share: 0.1 })], [60]],
  ])("hides %s", (_, ebpf, preferred, want) => {
    expect(hiddenMinutes(ebpf, preferred)).toEqual(want);
  });

  it("needs conditions only for those pods of a fleet that have gaps", () => {
    const pods = Array.from({ length: 1000 }, (_, i) => `pod-${i}`);
    const preferred = pods.map((pod, i) => sdk({ labels: { pod }, minutes: [0, i === 0 ? 50 : 60] }));
    expect(
      overlapsOf(
        pods.map((pod) => inPod(pod)),
        preferred,
      ),
    ).toHaveLength(2);
  });

  it("keeps the longest gaps if there are too many", () => {
    const starts = Array.from({ length: 5000 }, (_, i) => (i < 100 ? i : i + 5));
    const preferred = starts.map((from) => sdk({ minutes: [from, from + 0.75] }));
    expect(hiddenMinutes([inPod("a", "app", { minutes: [0, 5005] })], preferred)).toEqual([5005 - 5.25]);
  });
});
