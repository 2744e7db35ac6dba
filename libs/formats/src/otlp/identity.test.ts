import type { JsonObject } from "@bufbuild/protobuf";
import { labelValue, type Labels } from "@hearth/labels";
import { describe, expect, it } from "@jest/globals";

import { convert } from "../../test/otlp/convert-sketch.ts";
import { DICTIONARY, profileSketch, STRINGS } from "../../test/otlp/sketch.ts";

type Attributes = Readonly<Record<string, string>>;

const EBPF_PROFILER = "go.opentelemetry.io/ebpf-profiler";

function resourceLabels(attributes: Attributes, scopeName = ""): Labels {
  const resource = Object.entries(attributes).map(([key, value]) => ({ key, value: { stringValue: value } }));
  return convert({ resource, scopeName, profiles: [profileSketch([{ values: [1] }])] }).profiles[0]!.labels;
}

/** Returns the series of a profile that has one sample for each value of an attribute. */
function sampleSeries(key: string, values: readonly string[]): Labels[] {
  const dictionary: JsonObject = {
    ...DICTIONARY,
    stringTable: [...STRINGS, key],
    attributeTable: [
      {},
      ...values.map((value) => ({ keyStrindex: STRINGS.length, value: { stringValue: value } })),
    ],
  };
  const samples = values.map((_, i) => ({ values: [1], attributeIndices: [i + 1] }));
  return convert({
    dictionary,
    scopeName: EBPF_PROFILER,
    profiles: [profileSketch(samples)],
  }).profiles[0]!.groups.map(({ labels }) => labels);
}

describe("the service of a container", () => {
  it.each<{ name: string; container: string; more?: Attributes; want: string }>([
    { name: "the application has the workload's name", container: "app", want: "web" },
    { name: "a known sidecar is a service of its own", container: "istio-proxy", want: "web/istio-proxy" },
    {
      name: "a proxy can be the application",
      container: "envoy",
      more: { "k8s.deployment.name": "envoy-gateway" },
      want: "envoy-gateway",
    },
    {
      name: "a pod's main container makes the others sidecars",
      container: "shipper",
      more: { "k8s.pod.default_container": "app" },
      want: "web/shipper",
    },
    {
      name: "the main container is never a sidecar",
      container: "envoy",
      more: { "k8s.pod.default_container": "envoy" },
      want: "web",
    },
    {
      name: "a sender's name stays",
      container: "istio-proxy",
      more: { "service.name": "mesh" },
      want: "mesh",
    },
  ])("$name", ({ container, more, want }) => {
    const labels = resourceLabels({ "k8s.deployment.name": "web", "k8s.container.name": container, ...more });
    expect(labelValue(labels, "service_name")).toBe(want);
  });
});

describe("the version of a container", () => {
  const digest = "shop/web@sha256:0123456789abcdef0123";
  it.each<{ name: string; attributes: Attributes; want: string }>([
    { name: "is the image's tag", attributes: { "container.image.tag": "2.14.0" }, want: "2.14.0" },
    { name: "is the image's only tag", attributes: { "container.image.tags": "2.14.0" }, want: "2.14.0" },
    { name: "is not `latest`", attributes: { "container.image.tag": "latest" }, want: "" },
    {
      name: "is the digest if the Collector says `latest`",
      attributes: { "service.version": "latest", "container.image.repo_digests": digest },
      want: "0123456789ab",
    },
    {
      name: "is the pod's label rather than the tag",
      attributes: { "k8s.pod.label.app.kubernetes.io/version": "7", "container.image.tag": "main" },
      want: "7",
    },
    {
      name: "is the sender's choice",
      attributes: { "container.image.tag": "main", "service.version": "7" },
      want: "7",
    },
    {
      name: "is not added to another label",
      attributes: { "container.image.tag": "main", version: "7" },
      want: "",
    },
  ])("$name", ({ attributes, want }) => {
    expect(labelValue(resourceLabels(attributes), "service.version")).toBe(want);
  });
});

describe("the label `profiler`", () => {
  it("marks the profiles of the eBPF profiler, whatever their attributes say", () => {
    expect(labelValue(resourceLabels({ profiler: "mine" }, EBPF_PROFILER), "profiler")).toBe("ebpf");
  });

  it("is not added for other senders", () => {
    expect(labelValue(resourceLabels({}, "async-profiler"), "profiler")).toBe("");
  });
});

describe("attributes of samples", () => {
  it.each(["span_id", "trace_id", "span id", "local root span id"])(
    "make no series for each value of Go's label %j",
    (key) => {
      expect(sampleSeries(`process.context.label.${key}`, ["a1", "b2", "c3"])).toHaveLength(1);
    },
  );

  it("lose the prefix of Go's labels, so that endpoints are recognized", () => {
    const series = sampleSeries("process.context.label.span_name", ["GET /", "PUT /"]);
    expect(series.map((labels) => labelValue(labels, "span_name"))).toEqual(["GET /", "PUT /"]);
  });

  it.each([
    [["pool-1-thread-7", "pool-2-thread-121"], "pool-N-thread-N"],
    [["Thread-1", "Thread-22"], "Thread-N"],
    [["GC Thread#0", "GC Thread#1"], "GC Thread#N"],
    [["worker1", "worker12"], "workerN"],
    [[":26294", ":26295"], ":N"],
    [["C2 CompilerThre"], "C2 CompilerThre"],
    [["python3"], "python3"],
    [["python3.11"], "python3.11"],
    [["log4j-writer"], "log4j-writer"],
  ])("turn the threads %j into %j", (names, want) => {
    expect(sampleSeries("thread.name", names).map((labels) => labelValue(labels, "thread.name"))).toEqual([
      want,
    ]);
  });
});
